create procedure ${schema}escrow_saga_start(saga ${text}, saga_key ${text}, steps ${text})
sql security invoker
begin
  declare body ${text} default concat('{"saga":', json_quote(saga), ',"key":', json_quote(saga_key), ',"steps":', steps, '}');
  declare step, step_name, within_ms, step_names, properties ${text} default '';
  declare message_id varchar(32);
  declare i integer default 0;
  call escrow_internal_require(saga not regexp '[^A-Za-z0-9_|-]' and length(saga) between 1 and 100,
    'the name of a saga has 1 to 100 letters, digits, - and _');
  call escrow_internal_text('the key', json_quote(saga_key), saga_key);
  call escrow_internal_require(char_length(saga_key) <= 255, 'the key exceeds 255 characters');
  call escrow_internal_require(
    json_valid(steps) and json_type(steps) = 'ARRAY' and json_length(steps) between 1 and 64 and length(body) <= 1048576,
    'the steps must be a JSON array with 1 to 64 steps and at most 1 MiB');
  call escrow_internal_require_json('the steps', steps);
  while i < json_length(steps) do
    set step = json_extract(steps, concat('$[', i, ']'));
    call escrow_internal_member(step, 'name', step_name);
    call escrow_internal_require(
      step_name not regexp '[^A-Za-z0-9_|-]' and length(step_name) between 1 and 100 and find_in_set(step_name, step_names) = 0,
      'each step needs its own name of 1 to 100 letters, digits, - and _');
    call escrow_internal_require(
      json_contains_path(step, 'one', '$.command')
        and json_contains('["name", "command", "together", "pivot", "withinMs"]', json_keys(step)),
      'a step has a name and a command, and optionally together, pivot and withinMs');
    set within_ms = json_extract(step, '$.withinMs');
    call escrow_internal_require(within_ms is null or within_ms regexp '^[0-9]' and within_ms between 1000 and 2592000000,
      'withinMs must be a number from 1000 to 2592000000');
    set step_names = concat(step_names, ',', step_name), i = i + 1;
  end while;
  call escrow_internal_append(properties, 'EMQ_SAGA_END', 'detailed');
  call escrow_internal_append(properties, '__SHARDINGKEY', saga_key);
  call escrow_internal_insert('EMQ_SAGA', body, properties, saga_key, message_id);
  select message_id;
end$$

-- The reason is limited in bytes, because the server counts some characters twice.
create procedure ${schema}escrow_saga_cancel(saga ${text}, saga_key ${text}, reason ${text})
sql security invoker
begin
  declare properties ${text} default '';
  declare message_id varchar(32);
  call escrow_internal_require(saga not regexp '[^A-Za-z0-9_|-]' and length(saga) between 1 and 100,
    'the name of a saga has 1 to 100 letters, digits, - and _');
  call escrow_internal_text('the key', json_quote(saga_key), saga_key);
  call escrow_internal_require(char_length(saga_key) <= 255, 'the key exceeds 255 characters');
  call escrow_internal_require(reason regexp '[^[:space:]]', 'a cancellation needs a reason');
  call escrow_internal_require(length(reason) <= 500, 'the reason exceeds 500 bytes');
  call escrow_internal_append(properties, '__SHARDINGKEY', saga_key);
  call escrow_internal_insert('EMQ_SAGA',
    concat('{"saga":', json_quote(saga), ',"key":', json_quote(saga_key), ',"cancel":', json_quote(reason), '}'),
    properties, saga_key, message_id);
  select message_id;
end$$

-- Returns the command of a delivered message, or of its body alone.
-- The member "outcome" is what the saga has recorded for an answered command. A command that must not run gets the action "skip".
-- The id is ASCII, so that a comparison uses the collation and the index of the table.
create procedure ${schema}escrow_internal_command(message ${text}, out command ${text}, out id varchar(32) character set ascii, out action ${text})
sql security invoker
begin
  declare given_id, outcome ${text};
  call escrow_internal_body(message, command);
  -- Unicode escapes occur only in payloads, and are defused because the parser refuses some.
  set command = replace(coalesce(command, message), char(92, 117 using utf8mb4), char(92, 47 using utf8mb4));
  call escrow_internal_require_json('the command', command);
  call escrow_internal_member(command, 'id', given_id);
  call escrow_internal_member(command, 'action', action);
  call escrow_internal_require(
    json_valid(command) and json_contains_path(command, 'one', '$.token')
      and given_id regexp '^[0-9a-f]{32}$' and action in ('do', 'settle', 'undo', 'confirm'),
    'the message is not the command of a saga step; pass one received message unchanged, as JSON');
  set id = given_id;
  call escrow_internal_member(message, 'properties.EMQ_SAGA_OUTCOME', outcome);
  if outcome is not null then
    set command = json_set(command, '$.outcome', outcome);
  end if;
  if outcome = 'SKIP' then
    set command = json_remove(command, '$.answer'), action = 'skip';
  end if;
end$$

-- Locks the row of a step. A missing row is inserted first, because locks on nonexistent rows cause deadlocks.
-- The result "due" is the action that the application has to carry out. While the action runs, the row has a time
-- far in the future, so that an effect that was committed without escrow_step_finish is not repeated.
create procedure ${schema}escrow_internal_lock_step(command ${text}, id varchar(32) character set ascii, action ${text}, ending boolean, out step_state ${text}, out saved ${text}, out due ${text})
sql security invoker
begin
  declare now_ms bigint;
  declare running boolean;
  declare outcome ${text};
  call escrow_internal_member(command, 'outcome', outcome);
  call escrow_internal_require_transaction();
  call escrow_internal_now_ms(now_ms);
  insert into escrow_step (step_id, state, answer, processed_at_ms) values (id, 'NEW', 'null', now_ms)
    on duplicate key update step_id = step_id;
  select state, answer, processed_at_ms > 9000000000000000000 into step_state, saved, running
    from escrow_step where step_id = id for update;
  call escrow_internal_require(step_state in ('NEW', 'DONE', 'CONFIRMED', 'CLOSED'),
    concat('the step is ', step_state, ', which only the Java libraries support; let a Java instance finish the step'));
  call escrow_internal_require(
    step_state <> 'NEW' or not (json_contains_path(command, 'one', '$.answer') or action = 'settle' and outcome <=> 'DONE'),
    'the step was done, but this database has no row for it: another database serves it, or escrow_step was cleaned too early');
  call escrow_internal_require((action, step_state) not in (('undo', 'CONFIRMED'), ('confirm', 'NEW'), ('confirm', 'CLOSED')),
    concat('the step is ', step_state, ' in this database, which conflicts with the requested action ', action));
  set due = case
    when (action, step_state) in (('do', 'NEW'), ('undo', 'DONE')) then action
    when (action, step_state) = ('confirm', 'DONE') and ascii(saved) <> 32 then action
    else 'none'
  end;
  call escrow_internal_require(due = 'none' or not (outcome <=> 'UNKNOWN'),
    'the server has deleted this saga, so the outcome of the step is unknown; reconcile the step, and skip the message');
  call escrow_internal_require(running = (ending and due <> 'none'),
    concat('escrow_step_begin and escrow_step_finish were not paired for step ', id, '; see docs/reference/sql-routines.md'));
end$$

-- Sends a reply, with the id by which the server detects two databases that serve one step.
create procedure ${schema}escrow_internal_reply(command ${text}, members ${text})
sql security invoker
begin
  declare service, message_id ${text};
  declare token ${text} default json_extract(command, '$.token');
  declare attempt ${text} default json_extract(command, '$.attempt');
  -- A plain read would start the caller's snapshot, and a locking read of a missing row causes deadlocks.
  begin
    declare continue handler for 1062 begin end;
    insert into escrow_step (step_id, state, answer, processed_at_ms) values ('database-id', 'CLOSED', uuid(), 9223372036854775807);
  end;
  select answer into service from escrow_step where step_id = 'database-id' lock in share mode;
  set members = concat_ws(',', concat('"token":', token), members, concat('"attempt":', attempt), concat('"service":', json_quote(service)));
  call escrow_internal_insert('EMQ_SAGA', concat('{', members, '}'), '', null, message_id);
end$$

-- Writes the row of a step, and replies from that row. The outcome applies only to the first "do".
create procedure ${schema}escrow_internal_finish_step(message ${text}, outcome_state ${text}, outcome ${text})
sql security invoker
begin
  declare command, action, saved, due ${text};
  declare id, step_state varchar(32) character set ascii;
  declare now_ms bigint;
  call escrow_internal_command(message, command, id, action);
  call escrow_internal_lock_step(command, id, action, outcome_state = 'DONE', step_state, saved, due);
  if due = 'do' then
    set step_state = outcome_state, saved = outcome;
  elseif due = 'undo' or step_state = 'NEW' then
    set step_state = 'CLOSED', saved = '"closed before it was done"';
  elseif action = 'confirm' then
    set step_state = 'CONFIRMED';
  end if;
  call escrow_internal_now_ms(now_ms);
  -- A repeated command also renews the time, because the row must outlive that message.
  update escrow_step set state = step_state, answer = saved, processed_at_ms = now_ms where step_id = id;
  if action <> 'skip' then
    call escrow_internal_reply(command, case
      when action in ('undo', 'confirm') then '"done":null'
      when step_state = 'CLOSED' then concat('"refused":', saved)
      when ascii(saved) = 9 then concat('"done":', substr(saved, 2), ',"confirm":true')
      else concat('"done":', ltrim(saved))
    end);
  end if;
end$$

create procedure ${schema}escrow_step_begin(message ${text})
sql security invoker
begin
  declare command, action, step_name, step_state, saved, due ${text};
  declare id varchar(32) character set ascii;
  call escrow_internal_command(message, command, id, action);
  call escrow_internal_lock_step(command, id, action, false, step_state, saved, due);
  savepoint escrow_step;
  if due <> 'none' then
    update escrow_step set processed_at_ms = ${runningMark} where step_id = id;
  end if;
  call escrow_internal_member(command, 'step', step_name);
  call escrow_internal_set_cause(coalesce(step_name, ''),
    concat(id, case due when 'do' then '/STEP' when 'undo' then '/UNDO' when 'confirm' then '/CONFIRM' end), id);
  set @escrow_step_action = due;
  -- Some drivers return a text with a binary collation as bytes.
  select due collate utf8mb4_general_ci as action,
    if(due in ('undo', 'confirm'), substr(saved, if(ascii(saved) in (9, 32), 2, 1)), null) collate utf8mb4_general_ci as answer,
    ascii(saved) = 9 as reserved;
end$$

-- The prefix of the stored answer is a tab if the step needs a confirmation, and otherwise a space.
create procedure ${schema}escrow_internal_end_step(message ${text}, answer ${text}, prefix ${text})
sql security invoker
begin
  set answer = coalesce(answer, 'null');
  call escrow_internal_require(json_valid(answer) and length(answer) <= 262144, 'the answer must be JSON of at most 256 KiB');
  call escrow_internal_require_json('the answer', answer);
  begin
    declare exit handler for 1305
      call escrow_internal_require(false,
        'this transaction has no escrow_step_begin, or was rolled back since; roll back, and do not acknowledge');
    release savepoint escrow_step;
  end;
  set @escrow_step_action = null;
  call escrow_internal_set_cause(null, null, null);
  call escrow_internal_finish_step(message, 'DONE', concat(prefix, answer));
end$$

-- Refuses a caller that has misread the result of escrow_step_begin.
create procedure ${schema}escrow_internal_require_action(action ${text})
sql security invoker
begin
  declare due ${text} default @escrow_step_action;
  call escrow_internal_require(due is null or action = due,
    concat('the action was ', due, ', not ', left(coalesce(action, 'null'), 20),
      '; roll back, and check how your driver returns the result of a procedure'));
end$$

create procedure ${schema}escrow_step_finish(message ${text}, action ${text}, answer ${text})
sql security invoker
begin
  call escrow_internal_require_action(action);
  call escrow_internal_end_step(message, answer, ' ');
end$$

create procedure ${schema}escrow_step_finish_reserved(message ${text}, action ${text}, answer ${text})
sql security invoker
begin
  call escrow_internal_require_action(action);
  call escrow_internal_end_step(message, answer, char(9 using utf8mb4));
end$$

-- Only a "do" up to the pivot can be refused; any other command fails, and the server retries it.
create procedure ${schema}escrow_internal_reject_step(message ${text}, reason ${text}, refusing boolean)
sql security invoker
begin
  declare quoted ${text} default json_quote(left(coalesce(reason, ''), 1000));
  declare command, action, place ${text};
  declare id varchar(32) character set ascii;
  declare rolled_back boolean default false;
  begin
    declare continue handler for 1305 set rolled_back = true;
    rollback to savepoint escrow_step;
  end;
  call escrow_internal_require(rolled_back,
    'roll back the transaction of escrow_step_begin first, and then refuse or fail the step in a new transaction');
  set @escrow_step_action = null;
  call escrow_internal_command(message, command, id, action);
  call escrow_internal_member(command, 'place', place);
  if refusing and action = 'do' and place <> 'after-pivot' then
    call escrow_internal_finish_step(message, 'CLOSED', quoted);
  else
    call escrow_internal_require(not json_contains_path(command, 'one', '$.outcome'),
      'the server will not resend this answered command; do not acknowledge the message, but retry it');
    call escrow_internal_reply(command, concat('"failed":', quoted));
  end if;
end$$

create procedure ${schema}escrow_step_refuse(message ${text}, reason ${text})
sql security invoker
begin
  call escrow_internal_reject_step(message, reason, true);
end$$

create procedure ${schema}escrow_step_fail(message ${text}, reason ${text})
sql security invoker
begin
  call escrow_internal_reject_step(message, reason, false);
end$$

-- Reads ids without locks and deletes by primary key, because a range would also lock the gap for new rows.
-- A step that is running again keeps its row.
create procedure ${schema}escrow_step_clean(age_ms bigint)
sql security invoker
begin
  declare before_ms bigint;
  declare deleted, expired integer default 0;
  declare id varchar(32) character set ascii;
  declare old_ids cursor for
    select step_id from escrow_step where processed_at_ms < before_ms order by processed_at_ms limit 1000;
  declare exit handler for not found select deleted;
  call escrow_internal_expiry_ms(age_ms, before_ms);
  open old_ids;
  loop
    fetch old_ids into id;
    select count(*) into expired from escrow_step force index (primary)
      where step_id = id and processed_at_ms < before_ms for update skip locked;
    if expired then
      delete from escrow_step where step_id = id;
      set deleted = deleted + 1;
    end if;
  end loop;
end$$
