// Search indexes, with their schemas and the documents that they lack.

import { bytesText, counted, countText } from '../../../page/wording.js';
import { type Bytes, shown } from '../bytes.js';
import { type Connection, chunks, fieldsOf, type Reply } from '../connection.js';
import { Load, Paged } from '../loading.js';
import { Box, data, dataLink, keyLink, Problem, Table } from '../parts.js';
import { currentRoute, linkWith, trailIn } from '../route.js';
import { askAbout, keysPerRequest, pageSize, patternOf, scanKeys } from '../scan.js';
import type { Target } from '../search.js';
import { Query } from './query.js';

type Index = ReturnType<typeof indexOf>;

/** For one page of the documents that are not indexed. */
const checkedKeysMax = 20_000;

export function Indexes() {
  return <Load read={readIndexes}>{(indexes) => <IndexList indexes={indexes} />}</Load>;
}

async function readIndexes(connection: Connection): Promise<Index[]> {
  const names = (await connection.call<Bytes[]>('FT._LIST')).sort();
  const infos = await askAbout(connection, names, [['FT.INFO']]);
  const indexes = names.map((name, at) => indexOf(name, infos[at]![0]!));
  return indexes.sort((one, other) => other.failures - one.failures);
}

function indexOf(name: Bytes, reply: Reply) {
  const info = fieldsOf(reply);
  const [definition, errors] = [fieldsOf(info.index_definition), fieldsOf(info['Index Errors'])];
  return {
    name,
    error: reply instanceof Error ? reply : undefined,
    documents: Number(info.num_docs),
    failures: Number(info.hash_indexing_failures ?? 0),
    bytes: Number(info.total_index_memory_sz_mb) * 2 ** 20,
    isJson: definition.key_type === 'JSON',
    prefixes: definition.prefixes as Bytes[],
    filter: definition.filter as Bytes | undefined,
    attributes: info.attributes as Reply[][],
    failedKey: errors['last indexing error key'] as Bytes,
    reason: errors['last indexing error'] as Bytes,
  };
}

function IndexList({ indexes }: { indexes: Index[] }) {
  const chosen = indexes.find(({ name }) => name === currentRoute().index) ?? indexes[0];
  const rows = indexes.map(({ name, error, documents, failures, bytes }) => [
    dataLink(name, linkWith({ index: name }), name === chosen?.name),
    ...(error ? ['–', '–', '–'] : [countText(documents), countText(failures), bytesText(bytes)]),
  ]);
  const index = chosen?.error ? undefined : chosen;
  return (
    <div class="columns narrow-first">
      <div class="stack">
        <Box title="Indexes">
          <Table
            heads={['Name', 'Documents', 'Failed', 'Memory']}
            rows={rows}
            empty="This database has no indexes. FT.CREATE makes one."
          />
        </Box>
        {index && <Schema index={index} />}
        {index && index.failures > 0 && <Failures key={index.name} index={index} />}
      </div>
      {index ? <Query key={index.name} {...targetOf(index)} /> : <Problem error={chosen?.error} />}
    </div>
  );
}

function targetOf({ name, isJson, attributes }: Index): Target {
  const fields = attributes.map(fieldsOf);
  const others = fields.filter(({ type }) => type !== 'VECTOR');
  return {
    index: name,
    isJson,
    // A search would return a JSON document as one long field.
    returned: isJson ? others.map(({ attribute }) => attribute as Bytes) : [],
    vectorFields: fields
      .filter(({ type }) => type === 'VECTOR')
      .map(({ attribute, identifier, data_type, dim }) => ({
        name: attribute as Bytes,
        source: identifier as Bytes,
        type: `${data_type}`,
        dimensions: Number(dim),
      })),
  };
}

function Schema({ index: { isJson, prefixes, filter, attributes } }: { index: Index }) {
  const rows = attributes.map((words) => {
    const [, source, , name, , type, ...options] = words.map(String);
    const field = source === name ? name! : `${source} AS ${name}`;
    return [
      data(field),
      type,
      options.length > 0 && data(options.map((each) => each || '""').join(' ')),
    ];
  });
  return (
    <Box title="Schema">
      <p class="quiet">
        {isJson ? 'JSON documents' : 'Hashes'} that match {data(prefixes.map(patternOf).join(', '))}
        {filter && <> and {data(filter)}</>}
      </p>
      <Table heads={['Field', 'Type', 'Options']} rows={rows} />
    </Box>
  );
}

function Failures({ index }: { index: Index }) {
  const isListed = currentRoute().failed !== undefined;
  const { failures, failedKey, reason, filter } = index;
  return (
    <section class="box warning" aria-label="Failed documents">
      <h2>{counted(failures, 'document')} could not be indexed</h2>
      {reason !== 'N/A' && (
        <p>
          The last failure was {keyLink(failedKey)}: {shown(reason)}
        </p>
      )}
      {isListed ? (
        <Paged
          trail={trailIn('failed')}
          read={(connection, cursor) => readUnindexed(connection, cursor, index)}
        >
          {({ keys, next }) => (
            <Table
              heads={[filter ? 'Failed, or excluded by the filter' : 'Key']}
              rows={keys.map((key) => [keyLink(key)])}
              empty={next ? 'None so far. Next continues the search.' : 'There are no more.'}
            />
          )}
        </Paged>
      ) : (
        <button type="button" onClick={() => location.assign(linkWith({ failed: '' }))}>
          List them
        </button>
      )}
    </section>
  );
}

/** An index remembers only its last failure, so its contents are compared with the keys. */
async function readUnindexed(connection: Connection, cursor: string, index: Index) {
  const { name, prefixes, isJson } = index;
  const match = patternOf(prefixes.length === 1 ? prefixes[0]! : '');
  const filter = ['MATCH', match, 'TYPE', isJson ? 'ReJSON-RL' : 'hash'];
  const keys: Bytes[] = [];
  let next: string | undefined = cursor;
  for (
    let checked = 0;
    next && checked < checkedKeysMax && keys.length < pageSize;
    checked += keysPerRequest
  ) {
    const page = await scanKeys(connection, next, filter, keysPerRequest);
    const covered = page.keys.filter((key) => prefixes.some((prefix) => key.startsWith(prefix)));
    for (const some of chunks(covered, keysPerRequest)) {
      const among = ['INKEYS', some.length, ...some, 'LIMIT', 0, some.length];
      const hits = await connection.call<Reply[]>('FT.SEARCH', name, '*', 'NOCONTENT', ...among);
      keys.push(...some.filter((key) => !hits.includes(key)));
    }
    next = page.next;
  }
  return { keys, next };
}
