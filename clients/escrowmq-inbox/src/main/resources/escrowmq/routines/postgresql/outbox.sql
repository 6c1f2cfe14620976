create or replace function ${schema}escrow_internal_now_ms() returns bigint
language sql as $$
  select floor(date_part('epoch', clock_timestamp()) * 1000)::bigint
$$;

-- Raises the problem unless the condition is true. A null condition also fails.
create or replace function ${schema}escrow_internal_require(valid boolean, problem text) returns void
language plpgsql as $$
begin
  if valid is not true then
    raise using errcode = '22023', message = problem;
  end if;
end
$$;

-- Returns the text of a JSON scalar that may become part of a property.
create or replace function ${schema}escrow_internal_text(subject text, scalar jsonb) returns text
language plpgsql as $$
begin
  perform ${schema}escrow_internal_require(
    jsonb_typeof(scalar) in ('string', 'number', 'boolean') and scalar #>> '{}' !~ E'^$|[\\x01-\\x1f\\x7f-\\x9f]',
    subject || ' must be a non-empty text without control characters');
  return scalar #>> '{}';
end
$$;

create or replace function ${schema}escrow_internal_properties(properties jsonb) returns text
language plpgsql as $$
declare
  property record;
  encoded  text := '';
begin
  perform ${schema}escrow_internal_require(jsonb_typeof(properties) = 'object', 'properties must be a JSON object');
  for property in select * from jsonb_each(properties) loop
    perform ${schema}escrow_internal_require(
      property.key !~ '${reservedProperties}',
      'the property name ' || property.key || ' is reserved; choose another name');
    encoded := encoded || ${schema}escrow_internal_text('the name of a property', to_jsonb(property.key)) || chr(1)
      || ${schema}escrow_internal_text('the property ' || property.key, property.value) || chr(2);
  end loop;
  return encoded;
end
$$;

create or replace function ${schema}escrow_internal_keys(message_keys jsonb) returns text
language plpgsql as $$
declare
  message_key jsonb;
  joined      text;
begin
  perform ${schema}escrow_internal_require(jsonb_typeof(message_keys) = 'array', 'keys must be a JSON array');
  for message_key in select jsonb_array_elements(message_keys) loop
    joined := concat_ws(' ', joined, ${schema}escrow_internal_text('a key', message_key));
    perform ${schema}escrow_internal_require(message_key #>> '{}' !~ ' ', 'a key must not contain spaces');
  end loop;
  return coalesce('KEYS' || chr(1) || joined || chr(2), '');
end
$$;

create or replace function ${schema}escrow_internal_delivery_ms(option_name text, given text) returns bigint
language plpgsql as $$
declare
  now_ms bigint := ${schema}escrow_internal_now_ms();
  due_ms bigint;
begin
  if given ~ '^[0-9]{1,18}$' then
    due_ms := given::bigint + case option_name when 'delayMs' then now_ms else 0 end;
  elsif option_name = 'deliverAt' and given ~ '${isoTime}' then
    due_ms := date_part('epoch', date_trunc('milliseconds', given::timestamptz)) * 1000;
  end if;
  perform ${schema}escrow_internal_require(due_ms in (0, 1) or due_ms >= 100000000000,
    'delayMs must be a whole number from 0, and deliverAt epoch milliseconds or ISO-8601 with an offset');
  perform ${schema}escrow_internal_require(due_ms <= now_ms + 31536000000,
    'the delivery time is more than 365 days ahead; choose an earlier time');
  return greatest(due_ms, 1);
end
$$;

-- Encodes one option of a message as properties.
create or replace function ${schema}escrow_internal_option(option_name text, given jsonb) returns text
language plpgsql as $$
begin
  perform ${schema}escrow_internal_require(
    option_name in ('tag', 'keys', 'orderingKey', 'priority', 'delayMs', 'deliverAt', 'properties'),
    'unknown option ' || option_name || '; use tag, keys, orderingKey, priority, delayMs, deliverAt or properties');
  if given = 'null' then
    return '';
  end if;
  case option_name
    when 'properties' then
      return ${schema}escrow_internal_properties(given);
    when 'keys' then
      return ${schema}escrow_internal_keys(given);
    when 'tag' then
      return 'TAGS' || chr(1) || ${schema}escrow_internal_text(option_name, given) || chr(2);
    when 'orderingKey' then
      return '__SHARDINGKEY' || chr(1) || ${schema}escrow_internal_text(option_name, given) || chr(2);
    when 'priority' then
      perform ${schema}escrow_internal_require(given #>> '{}' ~ '^[0-9]{1,9}$', 'priority must be a whole number from 0');
      return '_SYS_MSG_PRIORITY_' || chr(1) || (given #>> '{}') || chr(2);
    else
      return 'TIMER_DELIVER_MS' || chr(1) || ${schema}escrow_internal_delivery_ms(option_name, given #>> '{}') || chr(2);
  end case;
end
$$;

-- Names the incoming message from which this transaction derives the ids of its own messages; null for none.
-- The settings are local to the transaction, so they never reach another user of a pooled connection.
create or replace function ${schema}escrow_internal_set_cause(group_name text, incoming_id text) returns void
language plpgsql as $$
begin
  perform set_config('escrowmq.group_name', coalesce(group_name, ''), true),
    set_config('escrowmq.incoming_id', coalesce(incoming_id, ''), true), set_config('escrowmq.sent_by_topic', '{}', true);
end
$$;

-- Prefixes a text with its length in UTF-16 units.
create or replace function ${schema}escrow_internal_id_part(part text) returns text
language sql as $$
  select (length(part) + count(*)) || ':' || part
    from unnest(string_to_array(part, null)) symbol where octet_length(convert_to(symbol, 'UTF8')) = 4
$$;

-- Returns the next derived id (docs/internals/formats/checkpoints.md), or null without an incoming message.
create or replace function ${schema}escrow_internal_derived_id(topic text) returns text
language plpgsql as $$
declare
  incoming_id   text := nullif(current_setting('escrowmq.incoming_id', true), '');
  sent_by_topic jsonb;
  sent          integer;
  parts         text;
begin
  if incoming_id is null then
    return null;
  end if;
  sent_by_topic := current_setting('escrowmq.sent_by_topic');
  sent := coalesce(sent_by_topic ->> topic, '0');
  perform set_config('escrowmq.sent_by_topic', (sent_by_topic || jsonb_build_object(topic, sent + 1))::text, true);
  select string_agg(${schema}escrow_internal_id_part(part), '' order by place) into parts
    from unnest(array[current_setting('escrowmq.group_name'), '', incoming_id, topic, sent::text]) with ordinality as given (part, place);
  return 'F0DE21ED' || upper(left(encode(sha256(convert_to(parts, 'UTF8')), 'hex'), 24));
end
$$;

-- The insert into the outbox replaces the caller's lastval(), which has no setter. But lastval() returns this session's
-- value of the sequence that it has used last, so this sequence can carry the caller's value. It stores nothing of use.
create sequence if not exists ${schema}escrow_internal_lastval minvalue -9223372036854775808 cycle;
grant usage, update on sequence ${schema}escrow_internal_lastval to public;

-- Locks an ordering key until the commit, as OutboxTable.send does (docs/internals/formats/outbox-tables.md).
create or replace function ${schema}escrow_internal_lock_key(key_hash bigint) returns void
language plpgsql as $$
declare
  outbox regclass := '${schema}escrow_outbox'::regclass;
  locked bigint := key_hash # outbox::bigint;
  held   text := concat(current_setting('escrowmq.locked_keys', true));
begin
  if strpos(held, to_hex(locked)) > 0 then
    return;
  elsif octet_length(held) >= 2000 * 17 then
    perform pg_advisory_xact_lock(1163087185, outbox::int);
  else
    perform pg_advisory_xact_lock(locked), pg_advisory_xact_lock_shared(1163087185, outbox::int),
      set_config('escrowmq.locked_keys', held || to_hex(locked) || ' ', true);
  end if;
end
$$;

-- Inserts a message with valid properties, and returns its id. The key hash is the low half of a version 3 UUID, as in Java.
create or replace function ${schema}escrow_internal_insert(topic text, body bytea, properties text, ordering_key text) returns text
language plpgsql as $$
declare
  digits     text := encode(sha256(uuid_send(gen_random_uuid())), 'hex');
  message_id text := coalesce(${schema}escrow_internal_derived_id(topic), upper(left(digits, 32)));
  nonce      bigint := ('x' || right(digits, 16))::bit(64)::bigint;
  key_bits   bit(64) := ('x' || right(md5(convert_to(topic || ' ' || ordering_key, 'UTF8')), 16))::bit(64);
  key_hash   bigint := overlay(key_bits placing b'10' from 1)::bigint;
  callers_id bigint;
  had_no_id  boolean := false;
begin
  perform ${schema}escrow_internal_require(topic !~ '[^A-Za-z0-9_|%-]|^%' and length(topic) between 1 and 127,
    'the name of a topic has 1 to 127 letters, digits, - and _, and no dots');
  perform ${schema}escrow_internal_require(octet_length(body) <= 4194304,
    'the body is null or exceeds 4194304 bytes; store large data elsewhere and send a reference');
  if key_hash is not null then
    perform ${schema}escrow_internal_lock_key(key_hash);
  end if;
  begin
    callers_id := lastval();
  exception when object_not_in_prerequisite_state or insufficient_privilege then
    had_no_id := sqlstate = '55000';
  end;
  insert into ${schema}escrow_outbox (nonce, message_id, topic, key_hash, created_at_ms, body_bytes, properties, body)
    values (nonce, message_id, topic, coalesce(key_hash, nonce),
      ${schema}escrow_internal_now_ms(), octet_length(body),
      convert_to(properties || 'UNIQ_KEY' || chr(1) || message_id || chr(2), 'UTF8'), body);
  if had_no_id then
    discard sequences;
  elsif callers_id is not null and has_sequence_privilege('${schema}escrow_internal_lastval'::regclass, 'update') then
    perform nextval('${schema}escrow_internal_lastval'), setval('${schema}escrow_internal_lastval', callers_id);
  end if;
  return message_id;
end
$$;

-- The form of escrow_send for triggers, routines and queries.
create or replace function ${schema}escrow_outbox_add(topic text, body bytea, options jsonb default null) returns text
language plpgsql as $$
-- ${versionMark}
declare
  properties text := '';
begin
  if options <> 'null' then
    perform ${schema}escrow_internal_require(jsonb_typeof(options) = 'object', 'the options must be a JSON object or null');
    select coalesce(string_agg(${schema}escrow_internal_option(key, value), ''), '') into properties from jsonb_each(options);
    perform ${schema}escrow_internal_require(
      num_nulls(options ->> 'priority', options ->> 'orderingKey') > 0
        and num_nulls(options ->> 'delayMs', options ->> 'deliverAt') > 0,
      'priority excludes orderingKey, and delayMs excludes deliverAt; omit one of them');
    perform ${schema}escrow_internal_require(octet_length(convert_to(properties, 'UTF8')) <= 32500,
      'the tag, keys and properties exceed 32500 bytes; move data into the body');
  end if;
  return ${schema}escrow_internal_insert(topic, body, properties, options ->> 'orderingKey');
end
$$;

-- Sends a message if the caller's transaction commits. A body without a type is text.
create or replace procedure ${schema}escrow_send(topic text, body text, options text default null, inout message_id text default null)
language plpgsql as $$
begin
  message_id := ${schema}escrow_outbox_add(topic, convert_to(body, 'UTF8'), options::jsonb);
end
$$;

create or replace procedure ${schema}escrow_send(topic text, body bytea, options text default null, inout message_id text default null)
language plpgsql as $$
begin
  message_id := ${schema}escrow_outbox_add(topic, body, options::jsonb);
end
$$;

create or replace procedure ${schema}escrow_send(topic text, body json, options text default null, inout message_id text default null)
language plpgsql as $$
begin
  message_id := ${schema}escrow_outbox_add(topic, convert_to(body::text, 'UTF8'), options::jsonb);
end
$$;

create or replace procedure ${schema}escrow_send(topic text, body jsonb, options text default null, inout message_id text default null)
language plpgsql as $$
begin
  message_id := ${schema}escrow_outbox_add(topic, convert_to(body::text, 'UTF8'), options::jsonb);
end
$$;

-- The form with named parameters. A null or empty parameter is absent, and so is a property whose value is null.
create or replace function ${schema}escrowmq_send(
  topic text, body bytea, message_keys text default null, tags text default null, properties jsonb default null,
  ordering_key text default null, deliver_at timestamptz default null) returns text
language plpgsql as $$
declare
  merged   jsonb := '{}';
  property record;
  encoded  text := '';
begin
  if num_nonnulls(message_keys, tags, properties, ordering_key, deliver_at) > 0 then
    perform ${schema}escrow_internal_require(properties is null or jsonb_typeof(properties) = 'object', 'properties must be a JSON object');
    merged := jsonb_strip_nulls(coalesce(properties, '{}') - 'UNIQ_KEY') || jsonb_strip_nulls(jsonb_build_object(
      'KEYS', nullif(message_keys, ''), 'TAGS', nullif(tags, ''), '__SHARDINGKEY', nullif(ordering_key, ''),
      'TIMER_DELIVER_MS', (extract(epoch from deliver_at) * 1000)::bigint));
    for property in select key, jsonb_typeof(value) as type, value #>> '{}' as content from jsonb_each(merged) loop
      perform ${schema}escrow_internal_require(
        property.key <> '' and property.type not in ('object', 'array') and property.key || property.content !~ E'[\\x01\\x02]',
        format('the property %L must have a name, and be a number, a boolean or a text without U+0001 and U+0002', property.key));
      perform ${schema}escrow_internal_require(property.key <> 'TRAN_MSG' or lower(property.content) <> 'true',
        'a message of an outbox cannot be a half message; remove the property TRAN_MSG');
      if property.key = 'TIMER_DELIVER_MS' then
        perform ${schema}escrow_internal_delivery_ms('deliverAt', property.content);
      elsif property.key in ('DELAY', 'TIMER_DELAY_SEC', 'TIMER_DELAY_MS') then
        perform ${schema}escrow_internal_require(case when property.content ~ '^ *[+-]?[0-9]{1,18} *$' then
            property.key = 'DELAY' or property.content::bigint <= case property.key when 'TIMER_DELAY_SEC' then 31536000 else 31536000000 end end,
          format('the property %s must be a whole number, for a delay of at most 365 days', property.key));
      end if;
      encoded := encoded || property.key || chr(1) || property.content || chr(2);
    end loop;
    perform ${schema}escrow_internal_require(octet_length(convert_to(encoded, 'UTF8')) <= 32660,
      'the keys, tags and properties exceed 32660 bytes; move data into the body');
  end if;
  return ${schema}escrow_internal_insert(topic, body, encoded, nullif(merged ->> '__SHARDINGKEY', ''));
end
$$;

create or replace function ${schema}escrowmq_send(
  topic text, body text, message_keys text default null, tags text default null, properties jsonb default null,
  ordering_key text default null, deliver_at timestamptz default null) returns text
language sql as $$
  select ${schema}escrowmq_send(topic, convert_to(body, 'UTF8'), message_keys, tags, properties, ordering_key, deliver_at)
$$;

create or replace function ${schema}escrowmq_send(
  topic text, body json, message_keys text default null, tags text default null, properties jsonb default null,
  ordering_key text default null, deliver_at timestamptz default null) returns text
language sql as $$
  select ${schema}escrowmq_send(topic, convert_to(body::text, 'UTF8'), message_keys, tags, properties, ordering_key, deliver_at)
$$;

create or replace function ${schema}escrowmq_send(
  topic text, body jsonb, message_keys text default null, tags text default null, properties jsonb default null,
  ordering_key text default null, deliver_at timestamptz default null) returns text
language sql as $$
  select ${schema}escrowmq_send(topic, convert_to(body::text, 'UTF8'), message_keys, tags, properties, ordering_key, deliver_at)
$$;
