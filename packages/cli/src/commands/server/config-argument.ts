/** The configuration file among the arguments of `corral server`, where every `--flag` takes a value. */
export const configArgument = (argv: readonly string[]): string | undefined =>
  argv
    .find((word, at) => /^(--config=|[^-])/.test(word) && !/^--(?!config$)[^=]+$/.test(argv[at - 1] ?? ''))
    ?.replace(/^--config=/, '');
