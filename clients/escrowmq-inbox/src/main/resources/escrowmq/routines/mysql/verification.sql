-- Returns the database's random id. Like the marks, it is in an inbox row with an empty group that no cleaning deletes.
-- A plain read would start the caller's snapshot, and a locking read of a missing row causes deadlocks.
create procedure ${schema}escrow_internal_database_id(out id ${text})
sql security invoker
begin
  begin
    declare continue handler for 1062 begin end;
    insert into escrow_inbox (consumer_group, message_key, processed_at_ms, content_hash)
      values ('', '/database', 9223372036854775807, replace(uuid(), '-', ''));
  end;
  select content_hash into id from escrow_inbox where consumer_group = '' and message_key = '/database' lock in share mode;
end$$

-- Adds a row's identity to a receipt. The server expects the row to exist from the acknowledgement on.
create procedure ${schema}escrow_internal_receipt(row_id ${text}, delivery ${text})
sql security invoker
begin
  declare id ${text};
  call escrow_internal_require(row_id is not null,
    'the message has no finished row; ask for the receipt after the finish procedure, with the same arguments as for begin');
  call escrow_internal_require(length(delivery) > 0, 'the receipt of the received message is missing');
  call escrow_internal_database_id(id);
  -- Some drivers return a text with a binary collation as bytes.
  select concat(id, '~', row_id, '~', delivery) collate utf8mb4_general_ci as receipt;
end$$

create procedure ${schema}escrow_inbox_receipt(group_name ${text}, inbox_key ${text}, delivery ${text})
sql security invoker
begin
  declare has_row boolean;
  select count(*) into has_row from escrow_inbox
    where consumer_group = cast(group_name as binary) and message_key = cast(inbox_key as binary) lock in share mode;
  call escrow_internal_receipt(if(has_row, lower(concat('i-', hex(group_name), '-', hex(inbox_key))), null), delivery);
end$$

create procedure ${schema}escrow_step_receipt(message ${text})
sql security invoker
begin
  declare command, action, delivery ${text};
  declare id, step_state varchar(32) character set ascii;
  call escrow_internal_command(message, command, id, action);
  call escrow_internal_member(message, 'receipt', delivery);
  select max(nullif(state, 'NEW')) into step_state from escrow_step where step_id = id lock in share mode;
  call escrow_internal_receipt(concat('s-', id, '-', step_state), delivery);
end$$

-- Reads without locks. A step leaves the state DONE with its undo or confirmation, and keeps any other state.
create procedure ${schema}escrow_internal_count_missing(row_ids ${text}, out missing bigint)
sql security invoker
begin
  declare row_id varchar(4100) character set ascii;
  declare id, step_state varchar(32) character set ascii;
  declare group_name, inbox_key varbinary(1020);
  declare has_row boolean;
  declare all_rows cursor for select listed from json_table(row_ids, '$[*]' columns (listed varchar(4100) character set ascii path '$')) ids;
  declare exit handler for not found begin end;
  set missing = 0;
  open all_rows;
  loop
    fetch all_rows into row_id;
    if left(row_id, 1) = 's' then
      set id = substr(row_id, 3, 32), step_state = substring_index(row_id, '-', -1);
      select count(*) into has_row from escrow_step where step_id = id and (step_state = 'DONE' or state = step_state);
    else
      set group_name = unhex(substr(substring_index(row_id, '-', 2), 3)), inbox_key = unhex(substring_index(row_id, '-', -1));
      select count(*) into has_row from escrow_inbox where consumer_group = group_name and message_key = inbox_key;
    end if;
    set missing = missing + 1 - has_row;
  end loop;
end$$

-- Runs the checks of the server's last response. A mark is committed after the rows of its check, so it stands for them.
create procedure ${schema}escrow_verify(response ${text})
sql security invoker
begin
  declare report, checked_database, one, check_key ${text};
  declare mark_key varbinary(1020);
  declare found_mark, previous_mark, next_mark, missing bigint;
  declare i, checks integer default 0;
  call escrow_internal_require(
    response is null or response = 'null' or json_valid(response) and json_contains_path(response, 'one', '$.checks'),
    'pass null, or the last response of the route verify unchanged, as JSON');
  call escrow_internal_database_id(report);
  call escrow_internal_member(response, 'database', checked_database);
  set checks = if(checked_database = report, json_length(response, '$.checks'), 0);
  while i < checks do
    set one = json_extract(response, concat('$.checks[', i, ']')), i = i + 1;
    call escrow_internal_member(one, 'key', check_key);
    set mark_key = concat('/', check_key), previous_mark = json_extract(one, '$.previous'), next_mark = json_extract(one, '$.next');
    select coalesce(max(cast(content_hash as signed)), 0) into found_mark from escrow_inbox
      where consumer_group = '' and message_key = mark_key;
    call escrow_internal_count_missing(json_extract(one, '$.rows'), missing);
    if missing = 0 and found_mark >= previous_mark and found_mark < next_mark then
      insert into escrow_inbox (consumer_group, message_key, processed_at_ms, content_hash)
        values ('', mark_key, 9223372036854775807, next_mark)
        on duplicate key update content_hash = greatest(cast(content_hash as signed), next_mark);
    end if;
    set report = concat(report, ' ', concat_ws(':', check_key, next_mark, found_mark, missing));
  end while;
  select report collate utf8mb4_general_ci as report;
end$$
