// A request that the admin server turns away before it looks at the route. Each part of the server words it in its own format.

export class Refusal extends Error {
  override readonly name = 'Refusal';
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}
