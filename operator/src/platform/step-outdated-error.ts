/** A step does not fit the present state any more. The store has to be observed again. */
export class StepOutdatedError extends Error {
  constructor(message: string) {
    super(message);
    this.name = "StepOutdatedError";
  }
}

/** Somebody else has an object of the name that the store needs. */
export class NameTakenError extends StepOutdatedError {}

/** A controller of Kubernetes has not reacted to a change in time. */
export class ControllerLateError extends StepOutdatedError {}
