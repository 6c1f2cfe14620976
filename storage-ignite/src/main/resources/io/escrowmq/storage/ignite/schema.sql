-- Format 2; see docs/operating/ignite.md. All rows of a store are in one partition.
-- Primary keys are hashed: a write to a unique sorted index conflicts with a write of the next key, which can be another store's.
create zone if not exists ${schema} (partitions ${partitions}, replicas ${replicas}) storage profiles ['${profile}'];
create schema if not exists ${schema};

create table if not exists ${schema}.mq_queue (
  store varchar(50) not null,
  queue_id int not null,
  topic varchar not null,
  queue_no int not null,
  min_offset bigint not null,
  next_offset bigint not null,
  primary key using hash (store, queue_id)
) colocate by (store) zone ${schema} storage profile '${profile}';
create index if not exists mq_queue_order on ${schema}.mq_queue (store, queue_id);

create table if not exists ${schema}.mq_message (
  store varchar(50) not null,
  queue_id int not null,
  queue_offset bigint not null,
  store_position bigint not null,
  store_ms bigint not null,
  unique_hash bigint,
  size_bytes int not null,
  born_ms bigint not null,
  born_host varchar not null,
  store_host varchar not null,
  flag int not null,
  system_flag int not null,
  reconsume_times int not null,
  prepared_offset bigint not null,
  unique_key varchar,
  message_keys varchar,
  tags varchar,
  properties varchar(1048576) not null,
  body_crc int not null,
  body varbinary,
  body_id bigint,
  exact varbinary,
  primary key using hash (store, queue_id, queue_offset)
) colocate by (store) zone ${schema} storage profile '${profile}';
create index if not exists mq_message_position on ${schema}.mq_message (store, store_position);
create index if not exists mq_message_unique on ${schema}.mq_message (store, unique_hash, store_position desc);

create table if not exists ${schema}.mq_message_key (
  store varchar(50) not null,
  key_hash bigint not null,
  store_position bigint not null,
  store_ms bigint not null,
  queue_id int not null,
  queue_offset bigint not null,
  primary key using hash (store, key_hash, store_position)
) colocate by (store) zone ${schema} storage profile '${profile}';
create index if not exists mq_message_key_order on ${schema}.mq_message_key (store, key_hash, store_position desc);

create table if not exists ${schema}.mq_position (
  store varchar(50) not null,
  block bigint not null,
  entries varbinary not null,
  primary key using hash (store, block)
) colocate by (store) zone ${schema} storage profile '${profile}';
create index if not exists mq_position_order on ${schema}.mq_position (store, block);

create table if not exists ${schema}.mq_body (
  store varchar(50) not null,
  body_id bigint not null,
  body varbinary(16777216) not null,
  primary key using hash (store, body_id)
) colocate by (store) zone ${schema} storage profile '${profile}';
create index if not exists mq_body_order on ${schema}.mq_body (store, body_id);

create table if not exists ${schema}.mq_trim (
  store varchar(50) not null,
  queue_id int not null,
  end_offset bigint not null,
  first_offset bigint not null,
  primary key using hash (store, queue_id, end_offset)
) colocate by (store) zone ${schema} storage profile '${profile}';
create index if not exists mq_trim_order on ${schema}.mq_trim (store, queue_id, end_offset);

create table if not exists ${schema}.mq_hold (
  store varchar(50) not null,
  hold_id varchar(32) not null,
  kind int not null,
  wake_at_ms bigint not null,
  held_at_ms bigint not null,
  attributes varbinary not null,
  queue_id int not null,
  size_bytes int not null,
  born_ms bigint not null,
  born_host varchar not null,
  store_host varchar not null,
  flag int not null,
  system_flag int not null,
  reconsume_times int not null,
  prepared_offset bigint not null,
  unique_key varchar,
  message_keys varchar,
  tags varchar,
  properties varchar(1048576) not null,
  body_crc int not null,
  body varbinary,
  body_id bigint,
  exact varbinary,
  primary key using hash (store, hold_id)
) colocate by (store) zone ${schema} storage profile '${profile}';
create index if not exists mq_hold_due on ${schema}.mq_hold (store, kind, wake_at_ms, hold_id);
create index if not exists mq_hold_kind on ${schema}.mq_hold (store, kind, hold_id);

create table if not exists ${schema}.mq_hold_count (
  store varchar(50) not null,
  kind int not null,
  topic varchar not null,
  holds bigint not null,
  primary key using hash (store, kind, topic)
) colocate by (store) zone ${schema} storage profile '${profile}';
create index if not exists mq_hold_count_order on ${schema}.mq_hold_count (store, kind, topic);

create table if not exists ${schema}.mq_decision (
  store varchar(50) not null,
  hold_id varchar(32) not null,
  state int not null,
  queue_offset bigint not null,
  store_position bigint not null,
  decided_ms bigint not null,
  primary key using hash (store, hold_id)
) colocate by (store) zone ${schema} storage profile '${profile}';
create index if not exists mq_decision_order on ${schema}.mq_decision (store, hold_id);
create index if not exists mq_decision_time on ${schema}.mq_decision (store, decided_ms);

create table if not exists ${schema}.mq_row (
  store varchar(50) not null,
  table_name varchar not null,
  row_key varbinary not null,
  row_value varbinary(1048576) not null,
  version bigint not null,
  primary key using hash (store, table_name, row_key)
) colocate by (store) zone ${schema} storage profile '${profile}';
create index if not exists mq_row_order on ${schema}.mq_row (store, table_name, row_key);

create table if not exists ${schema}.mq_redo (
  store varchar(50) not null,
  redo_id varchar not null,
  part int not null,
  group_no bigint not null,
  changes varbinary(1048576) not null,
  primary key using hash (store, redo_id, part)
) colocate by (store) zone ${schema} storage profile '${profile}';
create index if not exists mq_redo_order on ${schema}.mq_redo (store, group_no);

create table if not exists ${schema}.mq_lease (
  store varchar(50) not null,
  shard int not null,
  server varchar not null,
  epoch bigint not null,
  address varchar not null,
  until_ms bigint not null,
  primary key using hash (store, shard)
) colocate by (store) zone ${schema} storage profile '${profile}';

create table if not exists ${schema}.mq_server (
  store varchar(50) not null,
  slot int not null,
  server varchar not null,
  address varchar not null,
  http_address varchar not null,
  takes_shards boolean not null,
  until_ms bigint not null,
  primary key using hash (store, slot)
) colocate by (store) zone ${schema} storage profile '${profile}';

-- Created last: a server that finds this table does not run the script.
create table if not exists ${schema}.mq_store (
  store varchar(50) not null,
  format_version int not null,
  owner varchar not null,
  attempt bigint not null,
  previous_owner varchar not null,
  previous_group bigint not null,
  heads_position bigint not null,
  group_no bigint not null,
  last_position bigint not null,
  last_version bigint not null,
  last_queue_id int not null,
  store_ms bigint not null,
  visible_messages bigint not null,
  visible_bytes bigint not null,
  holds bigint not null,
  redo_id varchar,
  primary key using hash (store)
) colocate by (store) zone ${schema} storage profile '${profile}';
