-- Parses JSON whose payloads are of no interest. Unicode escapes are defused, because jsonb refuses some.
create or replace function ${schema}escrow_internal_envelope(document text) returns jsonb
language sql as $$
  select replace(document, E'\\u', E'\\/')::jsonb
$$;

create or replace function ${schema}escrow_internal_require_saga(saga text, saga_key text) returns void
language plpgsql as $$
begin
  perform ${schema}escrow_internal_require(saga ~ '^[A-Za-z0-9_|-]{1,100}$', 'the name of a saga has 1 to 100 letters, digits, - and _');
  perform ${schema}escrow_internal_require(length(${schema}escrow_internal_text('the key', to_jsonb(saga_key))) <= 255,
    'the key exceeds 255 characters');
end
$$;

create or replace procedure ${schema}escrow_saga_start(saga text, saga_key text, steps text, inout message_id text default null)
language plpgsql as $$
declare
  parsed jsonb := ${schema}escrow_internal_message(steps);
  body   bytea := convert_to(format('{"saga":%s,"key":%s,"steps":%s}', to_json(saga), to_json(saga_key), steps), 'UTF8');
  names  text[] := '{}';
  step   jsonb;
begin
  perform ${schema}escrow_internal_require_saga(saga, saga_key);
  perform ${schema}escrow_internal_require(
    jsonb_typeof(parsed) = 'array' and parsed -> 0 is not null and parsed -> 64 is null and octet_length(body) <= 1048576,
    'the steps must be a JSON array with 1 to 64 steps and at most 1 MiB');
  for step in select jsonb_array_elements(parsed) loop
    perform ${schema}escrow_internal_require(step ->> 'name' ~ '^[A-Za-z0-9_|-]{1,100}$' and step ->> 'name' <> all (names),
      'each step needs its own name of 1 to 100 letters, digits, - and _');
    perform ${schema}escrow_internal_require(
      step -> 'command' is not null and step - array['name', 'command', 'together', 'pivot', 'withinMs'] = '{}',
      'a step has a name and a command, and optionally together, pivot and withinMs');
    perform ${schema}escrow_internal_require(coalesce(step -> 'withinMs', '1000') between '1000' and '2592000000',
      'withinMs must be a number from 1000 to 2592000000');
    names := names || (step ->> 'name');
  end loop;
  message_id := ${schema}escrow_internal_insert('EMQ_SAGA', body,
    'EMQ_SAGA_END' || chr(1) || 'detailed' || chr(2) || '__SHARDINGKEY' || chr(1) || saga_key || chr(2), saga_key);
end
$$;

-- The reason is limited in bytes, because the server counts some characters twice.
create or replace procedure ${schema}escrow_saga_cancel(saga text, saga_key text, reason text, inout message_id text default null)
language plpgsql as $$
begin
  perform ${schema}escrow_internal_require_saga(saga, saga_key);
  perform ${schema}escrow_internal_require(reason ~ '[^[:space:]]', 'a cancellation needs a reason');
  perform ${schema}escrow_internal_require(octet_length(convert_to(reason, 'UTF8')) <= 500, 'the reason exceeds 500 bytes');
  message_id := ${schema}escrow_internal_insert('EMQ_SAGA',
    convert_to(format('{"saga":%s,"key":%s,"cancel":%s}', to_json(saga), to_json(saga_key), to_json(reason)), 'UTF8'),
    '__SHARDINGKEY' || chr(1) || saga_key || chr(2), saga_key);
end
$$;

-- Returns the command of a delivered message, or of the message's body alone.
-- The member "outcome" is what the saga has recorded for an answered command. A command that must not run gets the action "skip".
create or replace function ${schema}escrow_internal_command(message text) returns jsonb
language plpgsql as $$
declare
  command jsonb := ${schema}escrow_internal_envelope(message);
  outcome text := command #>> '{properties,EMQ_SAGA_OUTCOME}';
begin
  if command -> 'token' is null then
    command := ${schema}escrow_internal_envelope(convert_from(${schema}escrow_internal_body(${schema}escrow_internal_message(message)), 'UTF8'));
  end if;
  perform ${schema}escrow_internal_require(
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
create or replace function ${schema}escrow_internal_lock_step(command jsonb, out step_state text, out stored text, out due text)
language plpgsql set enable_seqscan = off as $$
declare
  action text := command ->> 'action';
begin
  insert into ${schema}escrow_step (step_id, state, answer, processed_at_ms)
    values (command ->> 'id', 'NEW', 'null', ${schema}escrow_internal_now_ms())
    on conflict do nothing;
  select state, answer into strict step_state, stored from ${schema}escrow_step where step_id = command ->> 'id' for update;
  perform ${schema}escrow_internal_require(step_state in ('NEW', 'DONE', 'CONFIRMED', 'CLOSED'),
    'the step is ' || step_state || ', which only the Java libraries support; let a Java instance finish the step');
  perform ${schema}escrow_internal_require(
    step_state <> 'NEW' or command -> 'answer' is null and (action, command ->> 'outcome') is distinct from ('settle', 'DONE'),
    'the step was done, but this database has no row for it: another database serves it, or escrow_step was cleaned too early');
  perform ${schema}escrow_internal_require((action, step_state) not in (('undo', 'CONFIRMED'), ('confirm', 'NEW'), ('confirm', 'CLOSED')),
    'the step is ' || step_state || ' in this database, which conflicts with the requested action ' || action);
  due := case
    when (action, step_state) in (('do', 'NEW'), ('undo', 'DONE')) then action
    when (action, step_state) = ('confirm', 'DONE') and left(stored, 1) <> ' ' then action
    else 'none'
  end;
  perform ${schema}escrow_internal_require(due = 'none' or command ->> 'outcome' is distinct from 'UNKNOWN',
    'the server has deleted this saga, so the outcome of the step is unknown; reconcile the step, and skip the message');
end
$$;

-- Sends a reply, with the id by which the server detects two databases that serve one step.
create or replace function ${schema}escrow_internal_reply(command jsonb, members text) returns void
language plpgsql set enable_seqscan = off as $$
begin
  insert into ${schema}escrow_step (step_id, state, answer, processed_at_ms)
    values ('database-id', 'CLOSED', gen_random_uuid(), 9223372036854775807)
    on conflict do nothing;
  members := concat('"token":', command -> 'token', ',', members, ',"attempt":' || (command ->> 'attempt'),
    ',"service":', (select to_json(answer) from ${schema}escrow_step where step_id = 'database-id'));
  perform ${schema}escrow_internal_insert('EMQ_SAGA', convert_to('{' || members || '}', 'UTF8'), '', null);
end
$$;

-- Writes the row of a step, and replies from that row. The outcome applies only to the first "do".
create or replace function ${schema}escrow_internal_finish_step(command jsonb, outcome_state text, outcome text) returns void
language plpgsql set enable_seqscan = off as $$
declare
  action text := command ->> 'action';
  step   record := ${schema}escrow_internal_lock_step(command);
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
  update ${schema}escrow_step
    set state = step.step_state, answer = step.stored,
      processed_at_ms = case state when 'NEW' then processed_at_ms else ${schema}escrow_internal_now_ms() end
    where step_id = command ->> 'id';
  if action = 'skip' then
    return;
  end if;
  perform ${schema}escrow_internal_reply(command, case
    when action in ('undo', 'confirm') then '"done":null'
    when step.step_state = 'CLOSED' then '"refused":' || step.stored
    when left(step.stored, 1) = chr(9) then '"done":' || substr(step.stored, 2) || ',"confirm":true'
    else '"done":' || ltrim(step.stored)
  end);
end
$$;

create or replace procedure ${schema}escrow_step_begin(
    message text, inout action text default null, inout answer text default null, inout reserved boolean default null)
language plpgsql as $$
declare
  command jsonb := ${schema}escrow_internal_command(message);
  step    record := ${schema}escrow_internal_lock_step(command);
begin
  action := step.due;
  answer := case when step.due in ('undo', 'confirm') then ltrim(step.stored, ' ' || chr(9)) end;
  reserved := left(step.stored, 1) = chr(9);
  perform ${schema}escrow_internal_begin('escrow_step', command ->> 'id');
  perform ${schema}escrow_internal_set_cause(command ->> 'step',
    (command ->> 'id') || case step.due when 'do' then '/STEP' when 'undo' then '/UNDO' when 'confirm' then '/CONFIRM' end);
end
$$;

-- The prefix of the stored answer is a tab if the step needs a confirmation, and otherwise a space.
create or replace function ${schema}escrow_internal_end_step(message text, answer text, prefix text) returns void
language plpgsql as $$
declare
  command jsonb := ${schema}escrow_internal_command(message);
begin
  answer := coalesce(answer, 'null')::json;
  perform ${schema}escrow_internal_message(answer);  -- refuses half a surrogate pair, as MySQL does
  perform ${schema}escrow_internal_require(octet_length(convert_to(answer, 'UTF8')) <= 262144, 'the answer must be JSON of at most 256 KiB');
  perform ${schema}escrow_internal_end('escrow_step', command ->> 'id');
  perform ${schema}escrow_internal_finish_step(command, 'DONE', prefix || answer);
end
$$;

-- Refuses a caller that has misread the result of escrow_step_begin.
create or replace function ${schema}escrow_internal_require_action(message text, action text) returns void
language plpgsql as $$
declare
  due text := (${schema}escrow_internal_lock_step(${schema}escrow_internal_command(message))).due;
begin
  perform ${schema}escrow_internal_require(action = due,
    format('the action was %s, not %s; roll back, and check how your driver returns the result of a procedure',
      due, coalesce(action, 'null')));
end
$$;

create or replace procedure ${schema}escrow_step_finish(message text, action text, answer text default null)
language plpgsql as $$
begin
  perform ${schema}escrow_internal_require_action(message, action);
  perform ${schema}escrow_internal_end_step(message, answer, ' ');
end
$$;

create or replace procedure ${schema}escrow_step_finish_reserved(message text, action text, answer text default null)
language plpgsql as $$
begin
  perform ${schema}escrow_internal_require_action(message, action);
  perform ${schema}escrow_internal_end_step(message, answer, chr(9));
end
$$;

-- Only a "do" up to the pivot can be refused; any other command fails, and the server retries it.
create or replace function ${schema}escrow_internal_reject_step(message text, reason text, refusing boolean) returns void
language plpgsql as $$
declare
  command jsonb := ${schema}escrow_internal_command(message);
  quoted  text := to_json(left(coalesce(reason, ''), 1000));
begin
  perform ${schema}escrow_internal_require(not exists (select from pg_cursors where name = 'escrow_step' || (command ->> 'id')),
    'roll back the transaction of escrow_step_begin first, and then refuse or fail the step in a new transaction');
  if refusing and command ->> 'action' = 'do' and command ->> 'place' <> 'after-pivot' then
    perform ${schema}escrow_internal_finish_step(command, 'CLOSED', quoted);
  else
    perform ${schema}escrow_internal_require(command ->> 'outcome' is null,
      'the server will not resend this answered command; do not acknowledge the message, but retry it');
    perform ${schema}escrow_internal_reply(command, '"failed":' || quoted);
  end if;
end
$$;

create or replace procedure ${schema}escrow_step_refuse(message text, reason text)
language plpgsql as $$
begin
  perform ${schema}escrow_internal_reject_step(message, reason, true);
end
$$;

create or replace procedure ${schema}escrow_step_fail(message text, reason text)
language plpgsql as $$
begin
  perform ${schema}escrow_internal_reject_step(message, reason, false);
end
$$;

create or replace procedure ${schema}escrow_step_clean(age_ms bigint, inout deleted integer default null)
language plpgsql set enable_seqscan = off set enable_bitmapscan = off as $$
declare
  before_ms bigint := ${schema}escrow_internal_expiry_ms(age_ms);
begin
  delete from ${schema}escrow_step where step_id = any (array(
    select step_id from ${schema}escrow_step where processed_at_ms < before_ms order by processed_at_ms limit 1000 for update skip locked));
  get diagnostics deleted = row_count;
end
$$;
