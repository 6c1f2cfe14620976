-- EscrowMQ routines, version 2. The script is one statement, so applications see all of it or nothing.
do $escrowmq$
declare
  home         oid := quote_ident(current_schema())::regnamespace;
  followed     boolean := exists (select from pg_proc where pronamespace = home and proname = 'escrow_outbox_add' and proconfig is null);
  table_names  name[] := '{escrow_outbox, escrow_inbox, escrow_step}';
  table_homes  oid[];
  other_homes  text;
  bound_path   text;
  public_entry regprocedure;
begin

create or replace function escrow_internal_now_ms() returns bigint
language sql as $$
  select floor(date_part('epoch', clock_timestamp()) * 1000)::bigint
$$;

-- Raises the problem unless the condition is true. A null condition also fails.
create or replace function escrow_internal_require(valid boolean, problem text) returns void
language plpgsql as $$
begin
  if valid is not true then
    raise using errcode = '22023', message = problem;
  end if;
end
$$;

-- Returns the text of a JSON scalar that may become part of a property.
create or replace function escrow_internal_text(subject text, scalar jsonb) returns text
language plpgsql as $$
begin
  perform escrow_internal_require(
    jsonb_typeof(scalar) in ('string', 'number', 'boolean') and scalar #>> '{}' !~ E'^$|[\\x01-\\x1f\\x7f-\\x9f]',
    subject || ' must be a non-empty text without control characters');
  return scalar #>> '{}';
end
$$;

create or replace function escrow_internal_properties(properties jsonb) returns text
language plpgsql as $$
declare
  property record;
  encoded  text := '';
begin
  perform escrow_internal_require(jsonb_typeof(properties) = 'object', 'properties must be a JSON object');
  for property in select * from jsonb_each(properties) loop
    perform escrow_internal_require(
      property.key !~ '^(EMQ_|TIMER_|__|_SYS_)|^(1ST_POP_TIME|ARRIVE_TIME|BORN_TIMESTAMP|BUYER_ID|CHECK_IMMUNITY_TIME_IN_SECONDS|CLUSTER|CONSUME_START_TIME|CORRECTION_FLAG|CORRELATION_ID|DELAY|DLQ_ORIGIN_MESSAGE_ID|DLQ_ORIGIN_TOPIC|DUP_INFO|EXTEND_UNIQ_INFO|INNER_BASE|INNER_MULTI_DISPATCH|INNER_MULTI_QUEUE_OFFSET|INNER_NUM|INSTANCE_ID|KEYS|MAX_OFFSET|MAX_RECONSUME_TIMES|MIN_OFFSET|MQ2_FLAG|MSG_REGION|MSG_TYPE|ORIGIN_GROUP|ORIGIN_MESSAGE_ID|PGROUP|POP_CK|POP_CK_OFFSET|PUSH_REPLY_TIME|REAL_QID|REAL_TOPIC|RECONSUME_TIME|REDIRECT|REPLY_TO_CLIENT|RETRY_TOPIC|TAGS|TRACE_CONTEXT|TRACE_ON|TRANSACTION_CHECK_TIMES|TRANSFER_FLAG|TRAN_MSG|TRAN_PREPARED_QUEUE_OFFSET|TTL|UNIQ_KEY|WAIT)$',
      'the property name ' || property.key || ' is reserved; choose another name');
    encoded := encoded || escrow_internal_text('the name of a property', to_jsonb(property.key)) || chr(1)
      || escrow_internal_text('the property ' || property.key, property.value) || chr(2);
  end loop;
  return encoded;
end
$$;

create or replace function escrow_internal_keys(message_keys jsonb) returns text
language plpgsql as $$
declare
  message_key jsonb;
  joined      text;
begin
  perform escrow_internal_require(jsonb_typeof(message_keys) = 'array', 'keys must be a JSON array');
  for message_key in select jsonb_array_elements(message_keys) loop
    joined := concat_ws(' ', joined, escrow_internal_text('a key', message_key));
    perform escrow_internal_require(message_key #>> '{}' !~ ' ', 'a key must not contain spaces');
  end loop;
  return coalesce('KEYS' || chr(1) || joined || chr(2), '');
end
$$;

create or replace function escrow_internal_delivery_ms(option_name text, given text) returns bigint
language plpgsql as $$
declare
  now_ms bigint := escrow_internal_now_ms();
  due_ms bigint;
begin
  if given ~ '^[0-9]{1,18}$' then
    due_ms := given::bigint + case option_name when 'delayMs' then now_ms else 0 end;
  elsif option_name = 'deliverAt' and given ~ '^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}(:[0-9]{2}([.][0-9]{1,9})?)?(Z|[+-][0-9]{2}:[0-9]{2})$' then
    due_ms := date_part('epoch', date_trunc('milliseconds', given::timestamptz)) * 1000;
  end if;
  perform escrow_internal_require(due_ms in (0, 1) or due_ms >= 100000000000,
    'delayMs must be a whole number from 0, and deliverAt epoch milliseconds or ISO-8601 with an offset');
  perform escrow_internal_require(due_ms <= now_ms + 31536000000,
    'the delivery time is more than 365 days ahead; choose an earlier time');
  return greatest(due_ms, 1);
end
$$;

-- Encodes one option of a message as properties.
create or replace function escrow_internal_option(option_name text, given jsonb) returns text
language plpgsql as $$
begin
  perform escrow_internal_require(
    option_name in ('tag', 'keys', 'orderingKey', 'priority', 'delayMs', 'deliverAt', 'properties'),
    'unknown option ' || option_name || '; use tag, keys, orderingKey, priority, delayMs, deliverAt or properties');
  if given = 'null' then
    return '';
  end if;
  case option_name
    when 'properties' then
      return escrow_internal_properties(given);
    when 'keys' then
      return escrow_internal_keys(given);
    when 'tag' then
      return 'TAGS' || chr(1) || escrow_internal_text(option_name, given) || chr(2);
    when 'orderingKey' then
      return '__SHARDINGKEY' || chr(1) || escrow_internal_text(option_name, given) || chr(2);
    when 'priority' then
      perform escrow_internal_require(given #>> '{}' ~ '^[0-9]{1,9}$', 'priority must be a whole number from 0');
      return '_SYS_MSG_PRIORITY_' || chr(1) || (given #>> '{}') || chr(2);
    else
      return 'TIMER_DELIVER_MS' || chr(1) || escrow_internal_delivery_ms(option_name, given #>> '{}') || chr(2);
  end case;
end
$$;

-- Names the incoming message from which this transaction derives the ids of its own messages; null for none.
-- The settings are local to the transaction, so they never reach another user of a pooled connection.
create or replace function escrow_internal_set_cause(group_name text, incoming_id text) returns void
language plpgsql as $$
begin
  perform set_config('escrowmq.group_name', coalesce(group_name, ''), true),
    set_config('escrowmq.incoming_id', coalesce(incoming_id, ''), true), set_config('escrowmq.sent_by_topic', '{}', true);
end
$$;

-- Prefixes a text with its length in UTF-16 units.
create or replace function escrow_internal_id_part(part text) returns text
language sql as $$
  select (length(part) + count(*)) || ':' || part
    from unnest(string_to_array(part, null)) symbol where octet_length(convert_to(symbol, 'UTF8')) = 4
$$;

-- Returns the next derived id (docs/formats/checkpoints.md), or null without an incoming message.
create or replace function escrow_internal_derived_id(topic text) returns text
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
  select string_agg(escrow_internal_id_part(part), '' order by place) into parts
    from unnest(array[current_setting('escrowmq.group_name'), '', incoming_id, topic, sent::text]) with ordinality as given (part, place);
  return 'F0DE21ED' || upper(left(encode(sha256(convert_to(parts, 'UTF8')), 'hex'), 24));
end
$$;

-- The insert into the outbox replaces the caller's lastval(), which has no setter. But lastval() returns this session's
-- value of the sequence that it has used last, so this sequence can carry the caller's value. It stores nothing of use.
create sequence if not exists escrow_internal_lastval minvalue -9223372036854775808 cycle;
grant usage, update on sequence escrow_internal_lastval to public;

-- Inserts a valid message, and returns its id. The key hash is the low half of a version 3 UUID, as in Java.
create or replace function escrow_internal_insert(topic text, body bytea, properties text, ordering_key text) returns text
language plpgsql as $$
declare
  digits     text := encode(sha256(uuid_send(gen_random_uuid())), 'hex');
  message_id text := coalesce(escrow_internal_derived_id(topic), upper(left(digits, 32)));
  nonce      bigint := ('x' || right(digits, 16))::bit(64)::bigint;
  key_bits   bit(64) := ('x' || right(md5(convert_to(topic || ' ' || ordering_key, 'UTF8')), 16))::bit(64);
  callers_id bigint;
begin
  begin
    callers_id := lastval();
  exception when object_not_in_prerequisite_state or insufficient_privilege then
    null;  -- the caller has no value that it could read
  end;
  insert into escrow_outbox (nonce, message_id, topic, key_hash, created_at_ms, body_bytes, properties, body)
    values (nonce, message_id, topic, coalesce(overlay(key_bits placing b'10' from 1)::bigint, nonce),
      escrow_internal_now_ms(), octet_length(body),
      convert_to(properties || 'UNIQ_KEY' || chr(1) || message_id || chr(2), 'UTF8'), body);
  if callers_id is not null and has_sequence_privilege('escrow_internal_lastval'::regclass, 'update') then
    perform nextval('escrow_internal_lastval'), setval('escrow_internal_lastval', callers_id);
  end if;
  return message_id;
end
$$;

-- The form of escrow_send for triggers, routines and queries.
create or replace function escrow_outbox_add(topic text, body bytea, options jsonb default null) returns text
language plpgsql as $$
-- EscrowMQ routines, version 2
declare
  properties text := '';
begin
  perform escrow_internal_require(topic !~ '[^A-Za-z0-9_|%-]|^%' and length(topic) between 1 and 127,
    'the name of a topic has 1 to 127 letters, digits, - and _, and no dots');
  perform escrow_internal_require(octet_length(body) <= 4194304,
    'the body is null or exceeds 4194304 bytes; store large data elsewhere and send a reference');
  if options <> 'null' then
    perform escrow_internal_require(jsonb_typeof(options) = 'object', 'the options must be a JSON object or null');
    select coalesce(string_agg(escrow_internal_option(key, value), ''), '') into properties from jsonb_each(options);
    perform escrow_internal_require(
      num_nulls(options ->> 'priority', options ->> 'orderingKey') > 0
        and num_nulls(options ->> 'delayMs', options ->> 'deliverAt') > 0,
      'priority excludes orderingKey, and delayMs excludes deliverAt; omit one of them');
    perform escrow_internal_require(octet_length(convert_to(properties, 'UTF8')) <= 32500,
      'the tag, keys and properties exceed 32500 bytes; move data into the body');
  end if;
  return escrow_internal_insert(topic, body, properties, options ->> 'orderingKey');
end
$$;

-- Sends a message if the caller's transaction commits. A body without a type is text.
create or replace procedure escrow_send(topic text, body text, options text default null, inout message_id text default null)
language plpgsql as $$
begin
  message_id := escrow_outbox_add(topic, convert_to(body, 'UTF8'), options::jsonb);
end
$$;

create or replace procedure escrow_send(topic text, body bytea, options text default null, inout message_id text default null)
language plpgsql as $$
begin
  message_id := escrow_outbox_add(topic, body, options::jsonb);
end
$$;

create or replace procedure escrow_send(topic text, body json, options text default null, inout message_id text default null)
language plpgsql as $$
begin
  message_id := escrow_outbox_add(topic, convert_to(body::text, 'UTF8'), options::jsonb);
end
$$;

create or replace procedure escrow_send(topic text, body jsonb, options text default null, inout message_id text default null)
language plpgsql as $$
begin
  message_id := escrow_outbox_add(topic, convert_to(body::text, 'UTF8'), options::jsonb);
end
$$;

-- Keeps the transaction from committing until escrow_internal_end: the commit evaluates every open cursor
-- that is declared "with hold", and the query of this cursor fails.
create or replace function escrow_internal_begin(kind text, subject text) returns void
language plpgsql as $$
begin
  execute format('declare %I cursor with hold for select escrow_internal_require(false, %L)',
    kind || subject, format('call %1$s_begin and %1$s_end in one transaction, with auto-commit off', kind));
end
$$;

-- A rollback has removed the cursor, so this function also detects a new transaction.
create or replace function escrow_internal_end(kind text, subject text) returns void
language plpgsql as $$
begin
  perform escrow_internal_require(exists (select from pg_cursors where name = kind || subject),
    format('this transaction has no %s_begin, or was rolled back since; roll back, and do not acknowledge', kind));
  execute format('close %I', kind || subject);
  perform escrow_internal_set_cause(null, null);
end
$$;

-- Parses a delivered message. A text cannot contain U+0000, so the strings of the result have U+0001 "0" for
-- U+0000, and U+0001 "1" for U+0001. Escaped backslashes are rewritten first, because "u0000" may follow them.
create or replace function escrow_internal_message(message text) returns jsonb
language sql as $$
  select replace(replace(replace(message, E'\\\\', E'\\u005c'), E'\\u0001', E'\\u00011'), E'\\u0000', E'\\u00010')::jsonb
$$;

-- Returns the body of a parsed message, or null if the message has none.
create or replace function escrow_internal_body(message jsonb) returns bytea
language sql as $$
  select case
    when message ->> 'bodyBase64' is not null then decode(message ->> 'bodyBase64', 'base64')
    when jsonb_typeof(message -> 'body') = 'string' then decode(
      replace(replace(encode(convert_to(message ->> 'body', 'UTF8'), 'escape'), chr(1) || '0', E'\\000'), chr(1) || '1', chr(1)),
      'escape')
  end
$$;

-- Records a message under any key, and waits for an open transaction that has recorded the same key.
create or replace procedure escrow_inbox_begin_key(
    group_name text, inbox_key text, content bytea, inout is_new boolean default null)
language plpgsql set enable_seqscan = off as $$
declare
  given_hash text := encode(sha256(content), 'hex');
  known_hash text;
begin
  perform escrow_internal_require(length(group_name) between 1 and 255 and length(inbox_key) between 1 and 255,
    'the group and the key must have 1 to 255 characters');
  insert into escrow_inbox (consumer_group, message_key, processed_at_ms, content_hash)
    values (group_name, inbox_key, escrow_internal_now_ms(), given_hash)
    on conflict do nothing;
  is_new := found;
  if not is_new then
    select content_hash into known_hash from escrow_inbox where consumer_group = group_name and message_key = inbox_key;
    -- A restored broker repeats the end of a saga with other details.
    if known_hash <> given_hash and inbox_key !~ '^F0DE5A6A[0-9A-F]{24}$' then
      raise using errcode = '23Q01',
        message = 'the group has processed other content with the key ' || inbox_key || '; give each message its own key';
    end if;
  end if;
  perform escrow_internal_begin('escrow_inbox', ''), set_config('escrowmq.is_new', is_new::text, true);
  perform escrow_internal_set_cause(group_name, case when is_new then inbox_key end);
end
$$;

-- Records a message as HTTP delivers it, with the key and content hash of a Spring listener.
create or replace procedure escrow_inbox_begin(group_name text, message text, inout is_new boolean default null)
language plpgsql as $$
declare
  parsed  jsonb := escrow_internal_message(message);
  content bytea := escrow_internal_body(parsed);
begin
  perform escrow_internal_require(
    jsonb_typeof(parsed -> 'uniqueId') = 'string' and strpos(parsed ->> 'uniqueId', chr(1)) = 0 and content is not null,
    'the message needs uniqueId and body; pass one received message unchanged, as JSON');
  -- A compressed body is not comparable with the body of another delivery.
  call escrow_inbox_begin_key(group_name, parsed ->> 'uniqueId', case when parsed ->> 'packed' is null then content end, is_new);
end
$$;

create or replace procedure escrow_inbox_end()
language plpgsql as $$
begin
  perform escrow_internal_end('escrow_inbox', '');
end
$$;

-- Ends like escrow_inbox_end, and refuses a caller that has misread is_new.
create or replace procedure escrow_inbox_finish(applied boolean)
language plpgsql as $$
declare
  is_new text := current_setting('escrowmq.is_new', true);
begin
  perform escrow_internal_end('escrow_inbox', '');
  perform escrow_internal_require(applied::text = is_new,
    format('is_new was %s, but applied is %s; roll back, and check how your driver returns the result of a procedure',
      is_new, coalesce(applied::text, 'null')));
end
$$;

-- Rows stay for one more day, which covers wrong clocks and the messages that consumers still hold.
create or replace function escrow_internal_expiry_ms(age_ms bigint) returns bigint
language plpgsql as $$
begin
  perform escrow_internal_require(age_ms >= 0, 'the age must be a number of milliseconds from 0');
  return escrow_internal_now_ms() - 86400000 - age_ms;
end
$$;

-- The "case" keeps the planner away from the primary key, which has all rows of the group.
-- The row with an empty group and the group's name as its key has the time at which the next call resumes.
create or replace procedure escrow_inbox_clean(group_name text, age_ms bigint, inout deleted integer default null)
language plpgsql set enable_seqscan = off set enable_bitmapscan = off as $$
declare
  before_ms bigint := escrow_internal_expiry_ms(age_ms);
  from_ms   bigint;
  last_ms   bigint;
  old_keys  text[];
begin
  perform escrow_internal_require(group_name <> '', 'the group must not be empty');
  select processed_at_ms into from_ms from escrow_inbox where consumer_group = '' and message_key = group_name;
  select array_agg(message_key), max(processed_at_ms) into old_keys, last_ms from (
    select message_key, processed_at_ms from escrow_inbox
      where processed_at_ms >= coalesce(from_ms, 0) and processed_at_ms < before_ms and case when consumer_group = group_name then true end
      order by processed_at_ms limit 1000) batch;
  delete from escrow_inbox where consumer_group = group_name and message_key = any (old_keys);
  get diagnostics deleted = row_count;
  insert into escrow_inbox (consumer_group, message_key, processed_at_ms) values ('', group_name, coalesce(last_ms, before_ms))
    on conflict (consumer_group, message_key) do update set processed_at_ms = excluded.processed_at_ms;
end
$$;

-- Parses JSON whose payloads are of no interest. Unicode escapes are defused, because jsonb refuses some.
create or replace function escrow_internal_envelope(document text) returns jsonb
language sql as $$
  select replace(document, E'\\u', E'\\/')::jsonb
$$;

create or replace procedure escrow_saga_start(saga text, saga_key text, steps text, inout message_id text default null)
language plpgsql as $$
declare
  parsed jsonb := escrow_internal_message(steps);
  body   bytea := convert_to(format('{"saga":%s,"key":%s,"steps":%s}', to_json(saga), to_json(saga_key), steps), 'UTF8');
  names  text[] := '{}';
  step   jsonb;
begin
  perform escrow_internal_require(saga ~ '^[A-Za-z0-9_|-]{1,100}$', 'the name of a saga has 1 to 100 letters, digits, - and _');
  perform escrow_internal_require(length(escrow_internal_text('the key', to_jsonb(saga_key))) <= 255,
    'the key exceeds 255 characters');
  perform escrow_internal_require(
    jsonb_typeof(parsed) = 'array' and parsed -> 0 is not null and parsed -> 64 is null and octet_length(body) <= 1048576,
    'the steps must be a JSON array with 1 to 64 steps and at most 1 MiB');
  for step in select jsonb_array_elements(parsed) loop
    perform escrow_internal_require(step ->> 'name' ~ '^[A-Za-z0-9_|-]{1,100}$' and step ->> 'name' <> all (names),
      'each step needs its own name of 1 to 100 letters, digits, - and _');
    perform escrow_internal_require(
      step -> 'command' is not null and step - array['name', 'command', 'together', 'pivot', 'withinMs'] = '{}',
      'a step has a name and a command, and optionally together, pivot and withinMs');
    perform escrow_internal_require(coalesce(step -> 'withinMs', '1000') between '1000' and '2592000000',
      'withinMs must be a number from 1000 to 2592000000');
    names := names || (step ->> 'name');
  end loop;
  message_id := escrow_internal_insert('EMQ_SAGA', body, 'EMQ_SAGA_END' || chr(1) || 'detailed' || chr(2), null);
end
$$;

-- Returns the command of a delivered message, or of the message's body alone.
-- The member "outcome" is what the saga has recorded for an answered command. A command that must not run gets the action "skip".
create or replace function escrow_internal_command(message text) returns jsonb
language plpgsql as $$
declare
  command jsonb := escrow_internal_envelope(message);
  outcome text := command #>> '{properties,EMQ_SAGA_OUTCOME}';
begin
  if command -> 'token' is null then
    command := escrow_internal_envelope(convert_from(escrow_internal_body(escrow_internal_message(message)), 'UTF8'));
  end if;
  perform escrow_internal_require(
    command ->> 'id' ~ '^[0-9a-f]{32}$' and command ->> 'action' in ('do', 'settle', 'undo', 'confirm') and command ->> 'token' <> '',
    'the message is not the command of a saga step; pass one received message unchanged, as JSON');
  if outcome = 'SKIP' then
    command := (command - 'answer') || '{"action":"skip"}';
  end if;
  return command || jsonb_build_object('outcome', outcome);
end
$$;

-- Locks the row of a step. A missing row is inserted first, because only a row can be locked.
-- The result "due" is the action that the application has to carry out.
create or replace function escrow_internal_lock_step(command jsonb, out step_state text, out stored text, out due text)
language plpgsql set enable_seqscan = off as $$
declare
  action text := command ->> 'action';
begin
  insert into escrow_step (step_id, state, answer, processed_at_ms)
    values (command ->> 'id', 'NEW', 'null', escrow_internal_now_ms())
    on conflict do nothing;
  select state, answer into strict step_state, stored from escrow_step where step_id = command ->> 'id' for update;
  perform escrow_internal_require(step_state in ('NEW', 'DONE', 'CONFIRMED', 'CLOSED'),
    'the step is ' || step_state || ', which only the Java libraries support; let a Java instance finish the step');
  perform escrow_internal_require(
    step_state <> 'NEW' or command -> 'answer' is null and (action, command ->> 'outcome') is distinct from ('settle', 'DONE'),
    'the step was done, but this database has no row for it: another database serves it, or escrow_step was cleaned too early');
  perform escrow_internal_require((action, step_state) not in (('undo', 'CONFIRMED'), ('confirm', 'NEW'), ('confirm', 'CLOSED')),
    'the step is ' || step_state || ' in this database, which conflicts with the requested action ' || action);
  due := case
    when (action, step_state) in (('do', 'NEW'), ('undo', 'DONE')) then action
    when (action, step_state) = ('confirm', 'DONE') and left(stored, 1) <> ' ' then action
    else 'none'
  end;
  perform escrow_internal_require(due = 'none' or command ->> 'outcome' is distinct from 'UNKNOWN',
    'the server has deleted this saga, so the outcome of the step is unknown; reconcile the step, and skip the message');
end
$$;

-- Sends a reply, with the id by which the server detects two databases that serve one step.
create or replace function escrow_internal_reply(command jsonb, members text) returns void
language plpgsql set enable_seqscan = off as $$
begin
  insert into escrow_step (step_id, state, answer, processed_at_ms)
    values ('database-id', 'CLOSED', gen_random_uuid(), 9223372036854775807)
    on conflict do nothing;
  members := concat('"token":', command -> 'token', ',', members, ',"attempt":' || (command ->> 'attempt'),
    ',"service":', (select to_json(answer) from escrow_step where step_id = 'database-id'));
  perform escrow_internal_insert('EMQ_SAGA', convert_to('{' || members || '}', 'UTF8'), '', null);
end
$$;

-- Writes the row of a step, and replies from that row. The outcome applies only to the first "do".
create or replace function escrow_internal_finish_step(command jsonb, outcome_state text, outcome text) returns void
language plpgsql set enable_seqscan = off as $$
declare
  action text := command ->> 'action';
  step   record := escrow_internal_lock_step(command);
begin
  if step.due = 'do' then
    step.step_state := outcome_state;
    step.stored := outcome;
  elsif step.due = 'undo' or step.step_state = 'NEW' then
    step.step_state := 'CLOSED';
    step.stored := '"closed before it was done"';
  elsif action = 'confirm' then
    step.step_state := 'CONFIRMED';
  end if;
  -- A repeated command also renews the time, because the row must outlive that message.
  update escrow_step
    set state = step.step_state, answer = step.stored,
      processed_at_ms = case state when 'NEW' then processed_at_ms else escrow_internal_now_ms() end
    where step_id = command ->> 'id';
  if action = 'skip' then
    return;
  end if;
  perform escrow_internal_reply(command, case
    when action in ('undo', 'confirm') then '"done":null'
    when step.step_state = 'CLOSED' then '"refused":' || step.stored
    when left(step.stored, 1) = chr(9) then '"done":' || substr(step.stored, 2) || ',"confirm":true'
    else '"done":' || ltrim(step.stored)
  end);
end
$$;

create or replace procedure escrow_step_begin(
    message text, inout action text default null, inout answer text default null, inout reserved boolean default null)
language plpgsql as $$
declare
  command jsonb := escrow_internal_command(message);
  step    record := escrow_internal_lock_step(command);
begin
  action := step.due;
  answer := case when step.due in ('undo', 'confirm') then ltrim(step.stored, ' ' || chr(9)) end;
  reserved := left(step.stored, 1) = chr(9);
  perform escrow_internal_begin('escrow_step', command ->> 'id');
  perform escrow_internal_set_cause(command ->> 'step',
    (command ->> 'id') || case step.due when 'do' then '/STEP' when 'undo' then '/UNDO' when 'confirm' then '/CONFIRM' end);
end
$$;

-- The prefix of the stored answer is a tab if the step needs a confirmation, and otherwise a space.
create or replace function escrow_internal_end_step(message text, answer text, prefix text) returns void
language plpgsql as $$
declare
  command jsonb := escrow_internal_command(message);
begin
  answer := coalesce(answer, 'null')::json;
  perform escrow_internal_message(answer);  -- refuses half a surrogate pair, as MySQL does
  perform escrow_internal_require(octet_length(convert_to(answer, 'UTF8')) <= 262144, 'the answer must be JSON of at most 256 KiB');
  perform escrow_internal_end('escrow_step', command ->> 'id');
  perform escrow_internal_finish_step(command, 'DONE', prefix || answer);
end
$$;

create or replace procedure escrow_step_end(message text, answer text default null)
language plpgsql as $$
begin
  perform escrow_internal_end_step(message, answer, ' ');
end
$$;

create or replace procedure escrow_step_end_reserved(message text, answer text default null)
language plpgsql as $$
begin
  perform escrow_internal_end_step(message, answer, chr(9));
end
$$;

-- Refuses a caller that has misread the result of escrow_step_begin.
create or replace function escrow_internal_require_action(message text, action text) returns void
language plpgsql as $$
declare
  due text := (escrow_internal_lock_step(escrow_internal_command(message))).due;
begin
  perform escrow_internal_require(action = due,
    format('the action was %s, not %s; roll back, and check how your driver returns the result of a procedure',
      due, coalesce(action, 'null')));
end
$$;

create or replace procedure escrow_step_finish(message text, action text, answer text default null)
language plpgsql as $$
begin
  perform escrow_internal_require_action(message, action);
  call escrow_step_end(message, answer);
end
$$;

create or replace procedure escrow_step_finish_reserved(message text, action text, answer text default null)
language plpgsql as $$
begin
  perform escrow_internal_require_action(message, action);
  call escrow_step_end_reserved(message, answer);
end
$$;

-- Only a "do" up to the pivot can be refused; any other command fails, and the server retries it.
create or replace function escrow_internal_reject_step(message text, reason text, refusing boolean) returns void
language plpgsql as $$
declare
  command jsonb := escrow_internal_command(message);
  quoted  text := to_json(left(coalesce(reason, ''), 1000));
begin
  perform escrow_internal_require(not exists (select from pg_cursors where name = 'escrow_step' || (command ->> 'id')),
    'roll back the transaction of escrow_step_begin first, and then refuse or fail the step in a new transaction');
  if refusing and command ->> 'action' = 'do' and command ->> 'place' <> 'after-pivot' then
    perform escrow_internal_finish_step(command, 'CLOSED', quoted);
  else
    perform escrow_internal_require(command ->> 'outcome' is null,
      'the server will not resend this answered command; do not acknowledge the message, but retry it');
    perform escrow_internal_reply(command, '"failed":' || quoted);
  end if;
end
$$;

create or replace procedure escrow_step_refuse(message text, reason text)
language plpgsql as $$
begin
  perform escrow_internal_reject_step(message, reason, true);
end
$$;

create or replace procedure escrow_step_fail(message text, reason text)
language plpgsql as $$
begin
  perform escrow_internal_reject_step(message, reason, false);
end
$$;

create or replace procedure escrow_step_clean(age_ms bigint, inout deleted integer default null)
language plpgsql set enable_seqscan = off set enable_bitmapscan = off as $$
declare
  before_ms bigint := escrow_internal_expiry_ms(age_ms);
begin
  delete from escrow_step where step_id = any (array(
    select step_id from escrow_step where processed_at_ms < before_ms order by processed_at_ms limit 1000 for update skip locked));
  get diagnostics deleted = row_count;
end
$$;

-- Without a schema in their text, the routines are bound to the tables that this session sees.
-- If it sees none, each caller's search_path chooses the tables.
select array_agg(relnamespace) filter (where pg_table_is_visible(oid)),
    string_agg(distinct relnamespace::regnamespace::text, ', ') filter (where not pg_table_is_visible(oid)
      and not exists (select from pg_proc where pronamespace = relnamespace and proname = 'escrow_outbox_add'))
  into table_homes, other_homes from pg_class where relname = any (table_names);
if '' <> '' or table_homes is null then
  return;
elsif followed and other_homes is not null then
  raise warning 'the routines keep following each caller''s search_path, because callers may use them for the tables in %', other_homes
    using hint = 'To bind the routines to one schema, print the script with --schema.';
  return;
end if;
select string_agg(quote_ident(nspname), ', ' order by array_position(current_schemas(false), nspname)) into bound_path
  from pg_namespace where oid = any (table_homes || home);
for public_entry in select oid from pg_proc where pronamespace = home and proname = any ('{escrow_outbox_add, escrow_send, escrow_inbox_begin_key, escrow_inbox_begin, escrow_inbox_end, escrow_inbox_finish, escrow_inbox_clean, escrow_saga_start, escrow_step_begin, escrow_step_end, escrow_step_end_reserved, escrow_step_finish, escrow_step_finish_reserved, escrow_step_refuse, escrow_step_fail, escrow_step_clean}') loop
  execute format('alter routine %s set search_path = %s, pg_temp', public_entry, bound_path);
end loop;
end
$escrowmq$;
