/** One refresh of `corral top`. */
export interface Screen {
  readonly rows: readonly object[];
  readonly text: () => string;
  /** Why the rows are incomplete. After the last refresh, it fails the command. */
  readonly failure?: string;
}
