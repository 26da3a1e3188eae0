// Admission for a group whose members know every command.

import { Admission, type AdmissionOptions } from '../../../src/group/admission.js';
import { Capacity, type CapacityOptions } from '../../../src/group/capacity/capacity.js';

export function admissionTo(
  log: Omit<AdmissionOptions['log'], 'requestReportedRead'>,
  capacityOptions: Partial<CapacityOptions> = {},
  refusalOfScripts: Admission['refusalOfTransaction'] = () => undefined,
  more: Partial<AdmissionOptions> = {},
): Admission {
  return new Admission({
    ...more,
    log: Object.assign(log, { requestReportedRead: log.requestRead }),
    versions: {
      has: () => true,
      use: () => {},
      isInUse: () => true,
      refusalOfScripts,
    },
    capacity: new Capacity({
      disk: { isLow: false },
      data: { isFull: false },
      memory: { isExhausted: false },
      voters: { fullServer: undefined },
      lengthOf: () => 0,
      ...capacityOptions,
    }),
  });
}

/** A write gate that is closed whenever `holds` says so. */
export function scriptedFlow(holds: () => boolean): NonNullable<CapacityOptions['flow']> {
  return {
    report: { delayedMs: {}, leftBehind: [] },
    shortDisk: undefined,
    gate: {
      holdsWrites: holds,
      holdsBatches: holds,
      get isThrottling() {
        return holds();
      },
    },
  };
}
