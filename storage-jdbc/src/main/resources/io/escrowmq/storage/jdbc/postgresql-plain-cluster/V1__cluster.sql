-- EscrowMQ, tables that the servers of one database share, version 1. Times are milliseconds since the epoch.
-- The script may be repeated: what is there stays.

-- Who may open a shard. The shard itself is a schema of its own; its name is in schema_name.
create table if not exists mq_lease (
  shard       int4         not null primary key,
  schema_name varchar(63)  not null,
  server      varchar(255) not null,
  epoch       bigint       not null,
  address     varchar(255) not null,
  until_ms    bigint       not null
);

-- The servers that are there.
create table if not exists mq_server (
  server       varchar(255) not null primary key,
  address      varchar(255) not null,
  http_address varchar(255) not null,
  takes_shards boolean      not null,
  until_ms     bigint       not null
);

-- What these tables are; a server compares it with what it knows. Comes last: until this row is there, there are none.
create table if not exists mq_cluster (
  version int4 not null primary key
);
insert into mq_cluster (version) values (1) on conflict do nothing;
