// The limits of change feeds. Applying depends on them, so a change needs an apply version. Only
// tests change them at run time.

const KiB = 1024;
const MiB = 1024 * KiB;

export const feedLimits = {
  feeds: 128,
  /** A longer value is left out of its event. */
  valueBytes: 64 * KiB,
  /** The same while the outbox is nearly full. */
  shortValueBytes: KiB,
  /** Only a script can make a longer key. It gives a gap. */
  keyBytes: 64 * KiB,
  /** Each field of a hash counts as this much more, which limits their number. */
  fieldBytes: 64,
  /** Of one feed in one group. See `outboxLimit`. */
  outboxBytes: 32 * MiB,
  outboxBytesMin: 256 * KiB,
  allOutboxBytes: 128 * MiB,
  /** What is noted about the changes of one record. Feeds that need more get a gap. */
  recordBytes: 64 * MiB,
  /** The values that are read for the events of one record. Further ones are left out. */
  recordValueBytes: 16 * MiB,
  /** One step of the initial scan ends at either of these. */
  scannedKeys: 64,
  scannedBytes: 256 * KiB,
};
