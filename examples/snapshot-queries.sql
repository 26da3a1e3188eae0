-- Queries for a snapshot. docs/snapshots.md describes its tables, most of which are created on
-- first use.

-- Number and size of the keys in each database, by type:
SELECT coalesce(databases.db, abs(keys.space)) AS db,
       CASE keys.type % 8
         WHEN 1 THEN 'string' WHEN 2 THEN 'hash' WHEN 3 THEN 'list' WHEN 4 THEN 'set'
         WHEN 5 THEN 'zset' WHEN 6 THEN 'stream'
         ELSE CASE keys.type WHEN 7 THEN 'bloom' WHEN 15 THEN 'json' WHEN 23 THEN 'vectorset'
                             WHEN 31 THEN 'suggestions' END
       END AS type,
       count(*) AS keys,
       sum(length(keys.name)) AS name_bytes,
       sum(length(keys.value)) FILTER (WHERE keys.type = 1) AS value_bytes,
       max(length(keys.value)) FILTER (WHERE keys.type = 1) AS largest
FROM keys LEFT JOIN databases ON databases.space = keys.space
WHERE keys.space NOT IN (SELECT space FROM dead_spaces)
GROUP BY 1, 2
ORDER BY 1, 2;

-- Keys that expire within an hour of the last entry, soonest first. Keys with an earlier
-- `expires_ms` have expired, although they may still have a row:
SELECT CAST(name AS TEXT) AS name,
       datetime(expires_ms / 1000, 'unixepoch') AS expires,
       (expires_ms - stamp) / 1000 AS seconds_left
FROM keys, meta
WHERE expires_ms > stamp AND expires_ms <= stamp + 3600 * 1000
  AND space NOT IN (SELECT space FROM dead_spaces)
ORDER BY expires_ms
LIMIT 100;

-- The hashes with the most fields:
SELECT CAST(keys.name AS TEXT) AS name,
       count(*) AS fields,
       sum(length(field) + length(hash_fields.value)) AS bytes
FROM keys JOIN hash_fields ON hash_fields.hash = keys.value
WHERE keys.type % 8 = 2
  AND space NOT IN (SELECT space FROM dead_spaces)
GROUP BY keys.id
ORDER BY fields DESC
LIMIT 100;

-- The slots with the most bytes in strings, and the largest string in each:
SELECT slot,
       count(*) AS keys,
       sum(length(value)) AS value_bytes,
       max(length(value)) AS largest,
       CAST(name AS TEXT) AS largest_name
FROM keys
WHERE type = 1
  AND space NOT IN (SELECT space FROM dead_spaces)
GROUP BY slot
ORDER BY value_bytes DESC
LIMIT 100;

-- Fields of hashes that expire within an hour of the last entry, soonest first:
SELECT CAST(keys.name AS TEXT) AS name,
       CAST(field AS TEXT) AS field,
       (hash_fields.expires_ms - stamp) / 1000 AS seconds_left
FROM meta, keys JOIN hash_fields ON hash_fields.hash = keys.value
WHERE keys.type % 8 = 2
  AND hash_fields.expires_ms > stamp AND hash_fields.expires_ms <= stamp + 3600 * 1000
  AND space NOT IN (SELECT space FROM dead_spaces)
ORDER BY hash_fields.expires_ms
LIMIT 100;

-- How many sets have each member:
SELECT CAST(member AS TEXT) AS member, count(*) AS sets
FROM keys JOIN set_members ON set_members.set_id = keys.value
WHERE keys.type % 8 = 4
  AND space NOT IN (SELECT space FROM dead_spaces)
GROUP BY member
ORDER BY sets DESC
LIMIT 100;

-- The three highest scores of each sorted set:
SELECT name, member, score
FROM (
  SELECT CAST(keys.name AS TEXT) AS name, CAST(member AS TEXT) AS member, score,
         row_number() OVER (PARTITION BY keys.id ORDER BY score DESC, member DESC) AS place
  FROM keys JOIN sorted_set_members ON sorted_set = keys.value
  WHERE keys.type % 8 = 5
    AND space NOT IN (SELECT space FROM dead_spaces)
)
WHERE place <= 3
ORDER BY name, place;

-- The first and the last element of each list, longest lists first:
SELECT CAST(keys.name AS TEXT) AS name,
       count(*) AS elements,
       (SELECT CAST(item AS TEXT) FROM list_items WHERE list = keys.value ORDER BY number LIMIT 1)
         AS first,
       (SELECT CAST(item AS TEXT) FROM list_items WHERE list = keys.value ORDER BY number DESC LIMIT 1)
         AS last
FROM keys JOIN list_items ON list_items.list = keys.value
WHERE keys.type % 8 = 3
  AND space NOT IN (SELECT space FROM dead_spaces)
GROUP BY keys.id
ORDER BY elements DESC
LIMIT 100;

-- The longest streams, with the id of their last entry. An id is stored with a letter before each
-- number, so that ids sort: `m1526919030474-a0` is `1526919030474-0`. `fields` has each field and
-- value after its length, as in `5:field,5:value,`.
SELECT name, entries,
       substr(last, 2, instr(last, '-') - 1) || substr(last, instr(last, '-') + 2) AS last_id
FROM (
  SELECT CAST(keys.name AS TEXT) AS name,
         count(*) AS entries,
         CAST(max(stream_entries.id) AS TEXT) AS last
  FROM keys JOIN stream_entries ON stream = keys.value
  WHERE keys.type % 8 = 6 AND part = 0
    AND space NOT IN (SELECT space FROM dead_spaces)
  GROUP BY keys.id
)
ORDER BY entries DESC
LIMIT 100;
