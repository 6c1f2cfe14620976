-- EscrowMQ, schema version 1, for YugabyteDB, CockroachDB and PostgreSQL without partitions. Times are milliseconds since the
-- epoch, sizes are bytes. Run it outside a transaction. The script may be repeated: what is there stays.

-- YugabyteDB keeps rows in the order of their keys only if it is told to. Other databases have no such setting.
select set_config(name, 'off', false) from pg_settings where name = 'yb_use_hash_splitting_by_default';

-- One row for each commit, the newest counts: who wrote it, what was given out last, and how much
-- there is. Older rows are deleted. None is updated: see docs/formats/jdbc.md.
create table if not exists mq_group (
  group_no         bigint  not null primary key,
  epoch            bigint  not null,
  last_position    bigint  not null,
  last_version     bigint  not null,
  last_queue_id    int4    not null,
  store_ms         bigint  not null,
  visible_messages bigint  not null,
  visible_bytes    bigint  not null,
  holds            bigint  not null
);
insert into mq_group values (0, 0, 0, 0, 0, 0, 0, 0, 0) on conflict do nothing;

-- The queues. Offsets from min_offset up to the newest message are readable; a queue without
-- messages goes on at next_if_empty.
create table if not exists mq_queue (
  queue_id      int4         not null primary key,
  topic         varchar(255) not null,
  queue_no      int4         not null,
  min_offset    bigint       not null,
  next_if_empty bigint       not null,
  unique (topic, queue_no)
);

-- Visible messages. "exact" holds the record around the body where the columns cannot rebuild it.
create table if not exists mq_message (
  queue_id        int4     not null,
  queue_offset    bigint   not null,
  position        bigint   not null primary key,
  store_ms        bigint   not null,
  size_bytes      int4     not null,
  born_ms         bigint   not null,
  born_host       text not null,
  store_host      text not null,
  flag            int4     not null,
  system_flag     int4     not null,
  reconsume_times int4     not null,
  prepared_offset bigint   not null,
  unique_key      text,
  message_keys    text,
  tags            text,
  properties      text not null,
  body_crc        int4     not null,
  body            bytea not null,
  exact           bytea
);
create index if not exists mq_message_queue on mq_message (queue_id, queue_offset);

-- Look-up by key and unique id: the first 8 bytes of SHA-256 over topic, field and value.
create table if not exists mq_message_key (
  key_hash bigint not null,
  position bigint not null,
  primary key (key_hash, position)
);
create index if not exists mq_message_key_position on mq_message_key (position);

-- Held messages: durable, invisible until released. Kinds: 1 transaction, 2 delay, 3 parked.
create table if not exists mq_hold (
  hold_id         uuid     not null primary key,
  kind            smallint not null,
  wake_at_ms      bigint   not null,
  held_at_ms      bigint   not null,
  attributes      bytea not null,
  queue_id        int4     not null,
  size_bytes      int4     not null,
  born_ms         bigint   not null,
  born_host       text not null,
  store_host      text not null,
  flag            int4     not null,
  system_flag     int4     not null,
  reconsume_times int4     not null,
  prepared_offset bigint   not null,
  unique_key      text,
  message_keys    text,
  tags            text,
  properties      text not null,
  body_crc        int4     not null,
  body            bytea not null,
  exact           bytea
);
create index if not exists mq_hold_due on mq_hold (kind, wake_at_ms, hold_id);
create index if not exists mq_hold_kind on mq_hold (kind, hold_id);

-- Decided holds, remembered for the decision retention. States: 1 released, 2 discarded.
create table if not exists mq_decision (
  hold_id      uuid     not null primary key,
  state        smallint not null,
  queue_offset bigint   not null,
  position     bigint   not null,
  decided_ms   bigint   not null
);
create index if not exists mq_decision_age on mq_decision (decided_ms);

-- Small ordered state: topics, groups, consumer offsets, leases.
create table if not exists mq_row (
  table_name varchar(64) not null,
  row_key    bytea not null,
  row_value  bytea not null,
  version    bigint      not null,
  primary key (table_name, row_key)
);

-- For people: messages with the names of their queues.
create or replace view mq_messages as
  select q.topic, q.queue_no, m.queue_offset, m.message_keys, m.tags, m.unique_key, m.properties,
         m.body, m.born_ms, m.store_ms, m.born_host, m.size_bytes, m.reconsume_times, m.position
    from mq_message m join mq_queue q on q.queue_id = m.queue_id;

-- What this schema is; a server compares it with what it knows before it writes anything. Comes last: until this row is
-- there, there is no schema.
create table if not exists mq_schema (
  version int4 not null primary key
);
insert into mq_schema (version) values (1) on conflict do nothing;
