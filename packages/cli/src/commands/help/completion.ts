import { Argument } from 'commander';
import type { Command } from 'commander';
import type { Context } from '../../lib/context.ts';
import { examples } from '../../lib/verb.ts';

// Node names are untrusted. Each becomes one quoted word, so that no shell treats it as code, a glob or a variable. For
// the same reason the typed text is never evaluated.
const scripts = {
  // Readline replaces only the text after the last word break, such as `:`, so only that part is offered.
  bash: String.raw`_corral() {
  local line=${'$'}{COMP_LINE:0:COMP_POINT} current=$2 open= typed name part
  local -a words
  COMPREPLY=()
  IFS=$' \t\n' read -a words <<< "$line"
  [[ $line == *[^\\][[:blank:]] ]] && words+=('')
  typed=${'$'}{words[${'$'}{#words[@]}-1]}
  case $typed in [\'\"]*) open=1 typed=${'$'}{typed:1} ;; esac
  words[${'$'}{#words[@]}-1]=$typed
  IFS= read current <<< "$current"
  [[ -n $open ]] && current=${'$'}{current#[\'\"]}
  local behind=$(( ${'$'}{#typed} - ${'$'}{#current} ))
  while IFS= read -r name; do
    part=${'$'}{name:behind}
    [[ -z $open ]] && printf -v part %q "$part"
    [[ -n $open && $part == *[^a-zA-Z0-9_./:@%+,=-]* ]] && continue
    COMPREPLY+=("$part")
  done < <(command corral complete -- "${'$'}{words[@]:1}" 2>/dev/null)
  [[ ${'$'}{#COMPREPLY[@]} == 1 && $typed == /* ]] && compopt -o nospace
}
complete -o default -F _corral corral
`,
  zsh: String.raw`#compdef corral
_corral() {
  local -a found
  found=("${'$'}{(@f)$(corral complete -- "${'$'}{(@Q)words[2,CURRENT]}" 2>/dev/null)}")
  if [[ -n $found[1] ]]; then compadd -S '' -- "${'$'}{found[@]}"; else _files; fi
}
if [[ $funcstack[1] == _corral ]]; then _corral "$@"; else compdef _corral corral; fi
`,
  fish: String.raw`function __corral
  set -l words (commandline -opc) (string unescape -- (commandline -ct) | string collect --allow-empty)
  set -l found (command corral complete -- $words[2..-1] 2>/dev/null)
  if test (count $found) -gt 0
    printf '%s\n' $found
  else
    __fish_complete_path $words[-1]
  end
end
complete -c corral -f -a '(__corral)'
`,
} as const;

export function registerCompletion(program: Command, context: Context): void {
  const command = program
    .command('completion')
    .addArgument(new Argument('<shell>').choices(Object.keys(scripts)))
    .description('print a shell completion script for commands, options and paths')
    .action((shell: keyof typeof scripts) => void context.stdout.write(scripts[shell]));
  examples(
    command,
    'completion bash >> ~/.bashrc',
    'completion zsh > "${fpath[1]}/_corral"',
    'completion fish > ~/.config/fish/completions/corral.fish',
  );
}
