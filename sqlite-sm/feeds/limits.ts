// The limits of change feeds. They affect the replicated state: replicas with different limits
// would make different events from the same log. So changing a limit needs a new apply version.
// Only tests change them at run time.

const KiB = 1024;
const MiB = 1024 * KiB;

export const feedLimits = {
  feeds: 128,
  /** A longer value is left out of its event. */
  valueBytes: 64 * KiB,
  /** Takes the place of `valueBytes` for the events of changes while the outbox is nearly full. */
  shortValueBytes: KiB,
  /** Only a script can make a longer key. The feed reports a gap instead of an event for it. */
  keyBytes: 64 * KiB,
  /**
   * Added to the size of each field of a hash, so that tiny fields cannot be unlimited in number.
   */
  fieldBytes: 64,
  /** The bounds for the outbox of one feed in one group. See `outboxLimit`. */
  outboxBytes: 32 * MiB,
  outboxBytesMin: 256 * KiB,
  /** The space that the outboxes of one group share. */
  allOutboxBytes: 128 * MiB,
  /** The memory for noting the changes of one record. Feeds whose changes do not fit get a gap. */
  recordBytes: 64 * MiB,
  /** The values that are read for the events of one record. Further ones are left out. */
  recordValueBytes: 16 * MiB,
  /** One step of the initial scan ends at either of these. */
  scannedKeys: 64,
  scannedBytes: 256 * KiB,
};
