-- The intake of EscrowMQ: applications leave messages here within their own transactions.
-- Every name is qualified, so it does not matter where the script is run. It can be run again: tables stay with what is in
-- them, functions become those of this version.

create schema if not exists ${schema};

-- No checks here: a statement prepares those of a table anew each time, which costs more than the insert. escrowmq_send
-- looks at what it is given, and the server puts aside what somebody else inserted and cannot be sent.
create table if not exists ${schema}.escrow_intake (
  id             bigint generated always as identity primary key,
  topic          text   not null,
  body           bytea  not null,
  message_keys   text,
  tags           text,
  properties     jsonb,
  ordering_key   text,
  deliver_at_ms  bigint,
  enqueued_at_ms bigint not null default (date_part('epoch', clock_timestamp()) * 1000)::bigint,
  tx             xid8   not null default pg_current_xact_id()
) with (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 2000,
        autovacuum_vacuum_insert_scale_factor = 0, autovacuum_vacuum_insert_threshold = 100000,
        autovacuum_vacuum_cost_delay = 0);

-- Only servers of earlier versions used it, and need the column still.
drop index if exists ${schema}.escrow_intake_by_tx;

-- Bodies live for milliseconds: compressing them is not worth it.
alter table ${schema}.escrow_intake alter column body set storage external;

-- What can never be sent, with the reason.
create table if not exists ${schema}.escrow_intake_rejected (
  id             bigint primary key,
  topic          text   not null,
  body           bytea  not null,
  message_keys   text,
  tags           text,
  properties     jsonb,
  ordering_key   text,
  deliver_at_ms  bigint,
  enqueued_at_ms bigint not null,
  rejected_at_ms bigint not null,
  reason         text   not null
);

-- One row: the version of these tables, the number in their messages' unique keys, and the store that moves the rows.
create table if not exists ${schema}.escrow_intake_state (
  only_row boolean primary key default true check (only_row),
  version  integer not null,
  source   bigint  not null,
  store    text    not null default ''
);

insert into ${schema}.escrow_intake_state (version, source)
  values (1, ('x' || substr(md5(random()::text || clock_timestamp()::text || pg_backend_pid()::text), 1, 15))::bit(60)::bigint)
  on conflict do nothing;

-- The number as it stands in a unique key. A constant, because a look into the table costs in each transaction.
do $$
begin
  execute format(
    'create or replace function ${schema}.escrow_intake_source() returns text immutable language sql as %L',
    (select format('select %L::text', upper(lpad(to_hex(source), 16, '0'))) from ${schema}.escrow_intake_state));
end
$$;

-- A server that has had nothing to do for a while asks to be called.
create table if not exists ${schema}.escrow_intake_mover (
  part   integer primary key,
  asleep boolean not null
) with (fillfactor = 50);

-- Says what is wrong with properties that cannot be sent.
create or replace function ${schema}.escrow_intake_check_properties(properties jsonb, other_bytes integer)
  returns void
  language plpgsql
as $$
declare
  wrong text;
  total bigint;
begin
  select sum(octet_length(key) + octet_length(val) + 2),
         min(case
           when key = '' then 'a property has no name'
           when type in ('object', 'array') then format('the property %s is of type %s', key, type)
           when key || val ~ '[\u0001\u0002]' then
             format('the property %s has a character that ends properties (U+0001 or U+0002)', key)
           when key = 'TRAN_MSG' and lower(val) = 'true' then
             'a message that is enqueued in a transaction cannot be a half message (TRAN_MSG)'
           when key not in ('DELAY', 'TIMER_DELAY_SEC', 'TIMER_DELAY_MS', 'TIMER_DELIVER_MS') then null
           when val !~ '^\s*[+-]?\d{1,18}\s*$' then format('the property %s is not a whole number: %s', key, val)
           when key = 'TIMER_DELIVER_MS' and val::bigint between 2 and 99999999999 then
             format('the property %s looks like seconds or a duration, but must be milliseconds since the epoch: %s', key, val)
           when val::bigint > case key
               when 'TIMER_DELAY_SEC' then 31536000
               when 'TIMER_DELAY_MS' then 31536000000
               when 'TIMER_DELIVER_MS' then extract(epoch from clock_timestamp()) * 1000 + 31536000000
             end then format('the delay in the property %s is longer than 365 days: %s', key, val)
         end)
    from (select key, value #>> '{}' as val, jsonb_typeof(value) as type from jsonb_each(properties)) p
    into total, wrong;
  if wrong is not null then
    raise check_violation using
      message = wrong,
      hint = 'Properties are one flat object of texts, numbers and truth values.';
  elsif total + other_bytes > 32600 then
    raise check_violation using
      message = format('properties, keys, tags and ordering key have %s bytes', total + other_bytes),
      hint = 'Together they may have 32600. Move the data into the body.';
  end if;
end
$$;

-- Says what is wrong with a message that cannot be sent.
create or replace function ${schema}.escrow_intake_check(
    topic text, body_bytes integer, message_keys text, tags text, properties jsonb, ordering_key text, deliver_at timestamptz)
  returns void
  language plpgsql
as $$
declare
  other_bytes integer;
begin
  if topic ~ '[^A-Za-z0-9_|%-]' or topic ~ '^(%|$)' or octet_length(topic) > 127 then
    raise check_violation using
      message = format('no topic can be called %L', left(topic, 200)),
      hint = 'Names have 1 to 127 characters of A-Z, a-z, 0-9, _, -, | and %, and do not begin with %.';
  elsif body_bytes > 4194304 then
    raise check_violation using
      message = format('the body has %s bytes; a message carries at most 4194304', body_bytes),
      hint = 'Store it elsewhere and send where it is.';
  elsif octet_length(message_keys) > 4096 or octet_length(tags) > 4096 then
    raise check_violation using
      message = format('the keys have %s bytes, the tags %s', octet_length(message_keys), octet_length(tags)),
      hint = 'Each may have 4096.';
  elsif octet_length(ordering_key) not between 1 and 1024 then
    raise check_violation using
      message = format('the ordering key has %s bytes', octet_length(ordering_key)),
      hint = 'It may have 1 to 1024; null if order does not matter.';
  elsif jsonb_typeof(properties) <> 'object' or octet_length(properties::text) > 24576 then
    raise check_violation using
      message = format('the properties are of type %s and have %s bytes', jsonb_typeof(properties), octet_length(properties::text)),
      hint = 'They must be one flat object of at most 24576 bytes.';
  elsif deliver_at < timestamptz 'epoch' or deliver_at = timestamptz 'infinity' then
    raise check_violation using
      message = format('a message cannot be delivered at %s', deliver_at),
      hint = 'Name a time after 1970.';
  elsif deliver_at > to_timestamp(0.001) and deliver_at < to_timestamp(100000000) then
    raise check_violation using
      message = format('the delivery time %s looks like seconds that were read as milliseconds, or like a duration', deliver_at),
      hint = 'Pass seconds since the epoch to to_timestamp, and add a duration to now().';
  elsif deliver_at > clock_timestamp() + interval '8760 hours' then
    raise check_violation using
      message = format('a message cannot wait until %s', deliver_at),
      hint = 'The longest delay is 365 days. Note that to_timestamp takes seconds, not milliseconds.';
  elsif concat(message_keys, tags, ordering_key) ~ '[\u0001\u0002]' then
    raise check_violation using
      message = 'the keys, the tags or the ordering key have a character that ends properties (U+0001 or U+0002)',
      hint = 'Leave it out.';
  end if;
  -- A closer look takes as long as the insert: only where something in the text asks for it.
  other_bytes := coalesce(octet_length(message_keys), 0) + coalesce(octet_length(tags), 0) + coalesce(octet_length(ordering_key), 0);
  if octet_length(properties::text) + other_bytes > 32600
      or substr(properties::text, 2) ~ '[[{]|\\u000[12]|"":|"(TRAN_MSG|DELAY|TIMER_)' then
    perform ${schema}.escrow_intake_check_properties(properties, other_bytes);
  end if;
end
$$;

-- The insert replaces the caller's lastval(), which has no setter. But lastval() returns this session's value of the
-- sequence that it has used last, so this sequence can carry the caller's value. It stores nothing of use.
create sequence if not exists ${schema}.escrow_intake_lastval minvalue -9223372036854775808 cycle;
grant usage, update on sequence ${schema}.escrow_intake_lastval to public;

-- Leaves a message in the transaction that calls it. Gives the message's unique key: the number of the tables, then 44 bits of
-- the time and 20 of the id, because a replica that takes over may give ids again. Since 2004 the time fills all 16 digits.
create or replace function ${schema}.escrowmq_send(
    topic text,
    body bytea,
    message_keys text default null,
    tags text default null,
    properties jsonb default null,
    ordering_key text default null,
    deliver_at timestamptz default null)
  returns text
  language plpgsql
as $$
declare
  unique_key text;
  asleep     boolean;
  callers_id bigint;
begin
  begin
    callers_id := lastval();
  exception when object_not_in_prerequisite_state or insufficient_privilege then
    null;  -- the caller has no value that it could read
  end;
  -- Every expression costs time in each transaction, so the usual call meets few: they are written twice.
  if topic ~ '[^A-Za-z0-9_|%-]|^%|^$' or octet_length(topic) > 127 or octet_length(body) > 4194304
      or num_nonnulls(message_keys, tags, properties, ordering_key, deliver_at) > 0 then
    perform ${schema}.escrow_intake_check(
      topic, octet_length(body), message_keys, tags, properties, ordering_key, deliver_at);
    insert into ${schema}.escrow_intake (topic, body, message_keys, tags, properties, ordering_key, deliver_at_ms)
      values (escrowmq_send.topic, escrowmq_send.body, escrowmq_send.message_keys, escrowmq_send.tags,
              escrowmq_send.properties, escrowmq_send.ordering_key,
              (extract(epoch from escrowmq_send.deliver_at) * 1000)::bigint)
      returning ${schema}.escrow_intake_source() || upper(to_hex((enqueued_at_ms << 20) | (id & 1048575))),
                exists (select 1 from ${schema}.escrow_intake_mover m where m.asleep)
      into unique_key, asleep;
  else
    insert into ${schema}.escrow_intake (topic, body)
      values (escrowmq_send.topic, escrowmq_send.body)
      returning ${schema}.escrow_intake_source() || upper(to_hex((enqueued_at_ms << 20) | (id & 1048575))),
                exists (select 1 from ${schema}.escrow_intake_mover m where m.asleep)
      into unique_key, asleep;
  end if;
  if callers_id is not null and has_sequence_privilege('${schema}.escrow_intake_lastval'::regclass, 'update') then
    perform nextval('${schema}.escrow_intake_lastval'), setval('${schema}.escrow_intake_lastval', callers_id);
  end if;
  if asleep then
    -- A transaction that has called cannot be prepared (XA). Where that is possible at all, the server finds the message by
    -- itself, up to 0.2 s later.
    if current_setting('max_prepared_transactions') = '0' then
      perform pg_notify('escrowmq_intake', '');
    end if;
  end if;
  return unique_key;
end
$$;

-- The same for a body that is text; it travels as UTF-8.
create or replace function ${schema}.escrowmq_send(
    topic text,
    body text,
    message_keys text default null,
    tags text default null,
    properties jsonb default null,
    ordering_key text default null,
    deliver_at timestamptz default null)
  returns text
  language sql
as $$
  select ${schema}.escrowmq_send(topic, convert_to(body, 'UTF8'), message_keys, tags, properties, ordering_key, deliver_at)
$$;

-- The same for JSON. A body without a type remains text, because PostgreSQL prefers that type.
create or replace function ${schema}.escrowmq_send(
    topic text, body json, message_keys text default null, tags text default null, properties jsonb default null,
    ordering_key text default null, deliver_at timestamptz default null)
  returns text
  language sql
as $$
  select ${schema}.escrowmq_send(topic, body::text, message_keys, tags, properties, ordering_key, deliver_at)
$$;

create or replace function ${schema}.escrowmq_send(
    topic text, body jsonb, message_keys text default null, tags text default null, properties jsonb default null,
    ordering_key text default null, deliver_at timestamptz default null)
  returns text
  language sql
as $$
  select ${schema}.escrowmq_send(topic, body::text, message_keys, tags, properties, ordering_key, deliver_at)
$$;

-- Gives a rejected message another chance, under a new unique key, which it returns; null if there is none.
create or replace function ${schema}.escrowmq_send_again(rejected bigint)
  returns text
  language sql
as $$
  with again as (delete from ${schema}.escrow_intake_rejected where id = rejected returning *)
  select ${schema}.escrowmq_send(topic, body, message_keys, tags, properties, ordering_key,
                                 to_timestamp(deliver_at_ms / 1000.0))
    from again
$$;

-- By this the server knows whether the functions are as old as the tables.
comment on function ${schema}.escrowmq_send(text, bytea, text, text, jsonb, text, timestamptz) is 'EscrowMQ intake, functions 2';

-- Functions may be called by everybody until that is taken back; without rights on the tables they do nothing.
-- For the role of the application:
--   grant usage on schema ${schema} to APPLICATION;
--   grant insert (topic, body, message_keys, tags, properties, ordering_key, deliver_at_ms) on ${schema}.escrow_intake to APPLICATION;
--   grant select (id, enqueued_at_ms) on ${schema}.escrow_intake to APPLICATION;
--   grant select on ${schema}.escrow_intake_mover to APPLICATION;
-- Not "grant insert" on the whole table: who chooses ids can stop the messages of other applications. To narrow such a right:
--   revoke insert on ${schema}.escrow_intake from APPLICATION;
-- and then grant the columns as above.
-- For the role of the server:
--   grant usage on schema ${schema} to SERVER;
--   grant select, update, delete on ${schema}.escrow_intake to SERVER;
--   grant select, insert on ${schema}.escrow_intake_rejected to SERVER;
--   grant select, update on ${schema}.escrow_intake_state to SERVER;
--   grant select, insert, update on ${schema}.escrow_intake_mover to SERVER;
