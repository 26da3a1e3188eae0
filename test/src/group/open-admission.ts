// Admission for a group whose members know every command.

import { Admission, type AdmissionOptions } from '../../../src/group/admission.js';
import { type RoomOptions, roomOf } from '../../../src/group/capacity/room.js';

export function admissionTo(
  log: AdmissionOptions['log'],
  room: Partial<RoomOptions> = {},
  refusalOfScripts: Admission['refusalOfTransaction'] = () => undefined,
): Admission {
  return new Admission({
    log,
    versions: {
      has: () => true,
      use: () => {},
      isInUse: () => true,
      refusalOfScripts,
    },
    room: roomOf({
      disk: { isLow: false },
      data: { isFull: false },
      memory: { isExhausted: false },
      voters: { fullServer: undefined },
      lengthOf: () => 0,
      ...room,
    }),
  });
}
