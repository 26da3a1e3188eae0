// Differences from the types of releases before 0.14.3, which later releases have had since. This
// list must not grow.

export const knownBreaks: readonly string[] = [
  // Objects that only the library makes, or that a program makes with `new` or `extends`.
  'Collection.data is required',
  'Collection.measure is required',
  'Command.hasCountedKeys is required',
  'Command.isOfServerCommand is required',
  'KeyspaceCounts.add is gone',
  'KeyspaceCounts.reset is gone',
  'KeyspaceCounts.evicted is required',
  'KeyspaceCounts.evictedScripts is required',
  'KeyspaceCounts.expiredElements is required',
  'SlicedRead.bytesLeft is required',
  'SlicedRead.isInTransaction is required',
  'SlicedRead.isNoTouch is required',

  // Optional or wider for a program that makes the object.
  'Collection.body may be undefined',
  'DataCommand.begin() may be undefined',
  'KeyRange.hasCountedKeys may be undefined',
  'KeySpec.limit may be 2',
  'MachineFileStat.changedNs may be undefined',

  // Functions that only the library calls. The constructor was private.
  'PropagationHooks.onExpiredFields(fields) is required',
  'RaftConfig.onOwnerConnection(topic) is required',
  'SqliteStateMachine(opened) is required',
  'SqliteStateMachine(options) is required',

  // It returns the type of its argument.
  'findSubcommand() may be T',

  // Changed members of types that are not exported. Programs of 0.14.3 rely on the present form.
  'Allowance.compiled[] may be object',
  'Collections.save(keepsVersion) is gone',
  'Collections.save(kind) does not take Kind',
  'ElementNote.kind is gone',
  'Expiring.removeDue() does not take number',
  'Expiring.removeDue() may be Array<Uint8Array>',
  'Journal.read(done) is required',
  'Journal.read(done)() is gone',
  'Journal.read(done).give is required',
  'Journal.read(done).take is required',
  'LibraryStore.load(isCorrected) is required',
  'ReadIndex.needsNewerStamp is required',
  'ReadIndex.needsTick is gone',
  'ReadIndexReply.needsNewerStamp is required',
  'ReadIndexReply.needsTick is gone',
  'Strings.isWrittenInto is gone',

  // Release 0.1.0 executed commands in SQLite. These worked on its rows and savepoints.
  'Keyspace.counters is gone',
  'Keyspace.doors is gone',
  'Keyspace.hasDeadRows is gone',
  'Keyspace.isDueById is gone',
  'Keyspace.openDoor is gone',
  'Keyspace.readNamesAfter is gone',
  'Keyspace.readNamesInSlot is gone',
  'Keyspace.recall is gone',
  'Keyspace.reclaim is gone',
  'Keyspace.reload is gone',
  'Keyspace.remember is gone',
  'Keyspace.scan is gone',
  'OwnedSlots.recall is gone',
  'OwnedSlots.reload is gone',
];
