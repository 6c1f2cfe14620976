-- Error 1305 means that a savepoint does not exist. A savepoint ends with its transaction.
create procedure ${schema}escrow_internal_require_transaction()
sql security invoker
begin
  declare exit handler for 1305
    call escrow_internal_require(false, 'call this procedure in a transaction, with auto-commit off');
  savepoint escrow_probe;
  release savepoint escrow_probe;
end$$

-- Returns a string member of a JSON object, or null.
create procedure ${schema}escrow_internal_member(document ${text}, member_name ${text}, out plain ${text})
sql security invoker
begin
  declare quoted ${text} default if(json_valid(document), json_extract(document, concat('$.', member_name)), null);
  set plain = if(left(quoted, 1) = '"', json_unquote(quoted), null);
end$$

-- Returns the body of a delivered message, or null if the message has none.
create procedure ${schema}escrow_internal_body(message ${text}, out body longblob)
sql security invoker
begin
  declare encoded ${text};
  call escrow_internal_member(message, 'bodyBase64', encoded);
  if encoded is null then
    call escrow_internal_member(message, 'body', body);
  else
    set body = from_base64(encoded);
  end if;
end$$

-- Records a message under any key, and waits for an open transaction that has recorded the same key.
create procedure ${schema}escrow_inbox_begin_key(group_name ${text}, inbox_key ${text}, content longblob)
sql security invoker
begin
  declare is_new boolean default true;
  declare is_other boolean;
  declare given_hash varbinary(64) default sha2(content, 256);
  declare mark bigint default ${runningMark};
  call escrow_internal_require(char_length(group_name) between 1 and 255 and char_length(inbox_key) between 1 and 255,
    'the group and the key must have 1 to 255 characters');
  call escrow_internal_require_transaction();
  begin
    declare continue handler for 1062 set is_new = false;
    insert into escrow_inbox (consumer_group, message_key, processed_at_ms, content_hash)
      values (group_name, inbox_key, mark, given_hash);
  end;
  if not is_new then
    -- A locking read also sees a row that is newer than the snapshot. No row matches if the table equates different keys.
    select count(*) = 0 or max(content_hash <> given_hash) into is_other from escrow_inbox
      where consumer_group = cast(group_name as binary) and message_key = cast(inbox_key as binary) lock in share mode;
    -- A restored broker repeats the end of a saga with other details.
    if is_other and inbox_key not regexp '^F0DE5A6A[0-9A-F]{24}$' then
      set inbox_key = concat('the group has processed other content with the key ', left(inbox_key, 45), '; give each message its own key');
      signal sqlstate '23Q01' set message_text = inbox_key;
    end if;
  end if;
  savepoint escrow_inbox;
  set @escrow_inbox_group = group_name, @escrow_inbox_key = if(is_new, inbox_key, null);
  call escrow_internal_set_cause(group_name, @escrow_inbox_key, null);
  select is_new;
end$$

-- Records a message as HTTP delivers it, with the key and content hash of a Spring listener.
create procedure ${schema}escrow_inbox_begin(group_name ${text}, message ${text})
sql security invoker
begin
  declare unique_id, packed ${text};
  declare content longblob;
  call escrow_internal_require_json('the message', message);
  call escrow_internal_member(message, 'uniqueId', unique_id);
  call escrow_internal_member(message, 'packed', packed);
  call escrow_internal_body(message, content);
  call escrow_internal_require(unique_id is not null and content is not null,
    'the message needs uniqueId and body; pass one received message unchanged, as JSON');
  -- A compressed body is not comparable with the body of another delivery.
  call escrow_inbox_begin_key(group_name, unique_id, if(packed is null, content, null));
end$$

-- Refuses a caller that has misread is_new, or has caught a deadlock and continued in a new transaction.
create procedure ${schema}escrow_inbox_finish(applied boolean)
sql security invoker
begin
  declare group_name varbinary(1020) default @escrow_inbox_group;
  declare inbox_key varbinary(1020) default @escrow_inbox_key;
  declare now_ms bigint;
  call escrow_internal_require(@escrow_inbox_group is null or (applied <> 0) = (@escrow_inbox_key is not null),
    concat('is_new was ', @escrow_inbox_key is not null, ', but applied is ', coalesce(applied, 'null'),
      '; roll back, and check how your driver returns the result of a procedure'));
  begin
    declare exit handler for 1305
      call escrow_internal_require(false,
        'this transaction has no escrow_inbox_begin, or was rolled back since; roll back, and do not acknowledge');
    release savepoint escrow_inbox;
  end;
  set @escrow_inbox_group = null, @escrow_inbox_key = null;
  call escrow_internal_set_cause(null, null, null);
  if inbox_key is not null then
    call escrow_internal_now_ms(now_ms);
    update escrow_inbox set processed_at_ms = now_ms where consumer_group = group_name and message_key = inbox_key;
  end if;
end$$

-- Rows stay for one more day, which covers wrong clocks and the messages that consumers still hold.
create procedure ${schema}escrow_internal_expiry_ms(age_ms bigint, out before_ms bigint)
sql security invoker
begin
  call escrow_internal_require(age_ms >= 0, 'the age must be a number of milliseconds from 0');
  call escrow_internal_now_ms(before_ms);
  set before_ms = before_ms - 86400000 - age_ms;
end$$

-- Reads keys without locks and deletes by primary key, because a delete locks every row that it scans.
-- The row with an empty group and the group's name as its key has the time at which the next call resumes.
create procedure ${schema}escrow_inbox_clean(group_name ${text}, age_ms bigint)
sql security invoker
begin
  declare from_ms, last_ms, before_ms bigint;
  declare deleted integer default 0;
  declare old_key varbinary(1020);
  declare old_keys cursor for
    select message_key, processed_at_ms from escrow_inbox ignore index (primary)
      where processed_at_ms >= from_ms and processed_at_ms < before_ms and consumer_group = cast(group_name as binary)
      order by processed_at_ms limit 1000;
  declare exit handler for not found
    begin
      insert into escrow_inbox (consumer_group, message_key, processed_at_ms) values ('', group_name, coalesce(last_ms, before_ms))
        on duplicate key update processed_at_ms = coalesce(last_ms, before_ms);
      select deleted;
    end;
  call escrow_internal_require(length(group_name) > 0, 'the group must not be empty');
  call escrow_internal_expiry_ms(age_ms, before_ms);
  select coalesce(max(processed_at_ms), 0) into from_ms from escrow_inbox
    where consumer_group = '' and message_key = cast(group_name as binary);
  open old_keys;
  loop
    fetch old_keys into old_key, last_ms;
    delete from escrow_inbox where consumer_group = cast(group_name as binary) and message_key = old_key;
    set deleted = deleted + row_count();
  end loop;
end$$
