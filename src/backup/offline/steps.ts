// Progress of long operations. The caller decides where it is shown.

export interface StepListener {
  /** `totalBytes`: omitted when it is unknown. */
  begin(step: string, totalBytes?: number): void;
  /** The bytes of the present step. */
  report(doneBytes: number, totalBytes: number): void;
}

export const unheard: StepListener = { begin() {}, report() {} };

/** The steps of one of several things. */
export function stepsOf(title: string, listener: StepListener): StepListener {
  return {
    begin: (step, totalBytes) => listener.begin(`${title}: ${step}`, totalBytes),
    report: (doneBytes, totalBytes) => listener.report(doneBytes, totalBytes),
  };
}
