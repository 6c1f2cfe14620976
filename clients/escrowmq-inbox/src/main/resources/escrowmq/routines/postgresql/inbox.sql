-- Keeps the transaction from committing until escrow_internal_end: the commit evaluates every open cursor
-- that is declared "with hold", and the query of this cursor fails.
create or replace function ${schema}escrow_internal_begin(kind text, subject text) returns void
language plpgsql as $$
begin
  execute format('declare %I cursor with hold for select ${schema}escrow_internal_require(false, %L)',
    kind || subject, format('call %1$s_begin and %1$s_finish in one transaction, with auto-commit off', kind));
end
$$;

-- A rollback has removed the cursor, so this function also detects a new transaction.
create or replace function ${schema}escrow_internal_end(kind text, subject text) returns void
language plpgsql as $$
begin
  perform ${schema}escrow_internal_require(exists (select from pg_cursors where name = kind || subject),
    format('this transaction has no %s_begin, or was rolled back since; roll back, and do not acknowledge', kind));
  execute format('close %I', kind || subject);
  perform ${schema}escrow_internal_set_cause(null, null);
end
$$;

-- Parses a delivered message. A text cannot contain U+0000, so the strings of the result have U+0001 "0" for
-- U+0000, and U+0001 "1" for U+0001. Escaped backslashes are rewritten first, because "u0000" may follow them.
create or replace function ${schema}escrow_internal_message(message text) returns jsonb
language sql as $$
  select replace(replace(replace(message, E'\\\\', E'\\u005c'), E'\\u0001', E'\\u00011'), E'\\u0000', E'\\u00010')::jsonb
$$;

-- Returns the body of a parsed message, or null if the message has none.
create or replace function ${schema}escrow_internal_body(message jsonb) returns bytea
language sql as $$
  select case
    when message ->> 'bodyBase64' is not null then decode(message ->> 'bodyBase64', 'base64')
    when jsonb_typeof(message -> 'body') = 'string' then decode(
      replace(replace(encode(convert_to(message ->> 'body', 'UTF8'), 'escape'), chr(1) || '0', E'\\000'), chr(1) || '1', chr(1)),
      'escape')
  end
$$;

-- Records a message under any key, and waits for an open transaction that has recorded the same key.
create or replace procedure ${schema}escrow_inbox_begin_key(
    group_name text, inbox_key text, content bytea, inout is_new boolean default null)
language plpgsql set enable_seqscan = off as $$
declare
  given_hash text := encode(sha256(content), 'hex');
  known_hash text;
begin
  perform ${schema}escrow_internal_require(length(group_name) between 1 and 255 and length(inbox_key) between 1 and 255,
    'the group and the key must have 1 to 255 characters');
  insert into ${schema}escrow_inbox (consumer_group, message_key, processed_at_ms, content_hash)
    values (group_name, inbox_key, ${schema}escrow_internal_now_ms(), given_hash)
    on conflict do nothing;
  is_new := found;
  if not is_new then
    select content_hash into known_hash from ${schema}escrow_inbox where consumer_group = group_name and message_key = inbox_key;
    -- A restored broker repeats the end of a saga with other details.
    if known_hash <> given_hash and inbox_key !~ '^F0DE5A6A[0-9A-F]{24}$' then
      raise using errcode = '23Q01',
        message = 'the group has processed other content with the key ' || inbox_key || '; give each message its own key';
    end if;
    -- The standby may lack the row. Only a commit that has written waits for the standby.
    perform lo_unlink(lo_create(0)) where current_setting('synchronous_standby_names') <> '';
  end if;
  perform ${schema}escrow_internal_begin('escrow_inbox', ''), set_config('escrowmq.is_new', is_new::text, true);
  perform ${schema}escrow_internal_set_cause(group_name, case when is_new then inbox_key end);
end
$$;

-- Records a message as HTTP delivers it, with the key and content hash of a Spring listener.
create or replace procedure ${schema}escrow_inbox_begin(group_name text, message text, inout is_new boolean default null)
language plpgsql as $$
declare
  parsed  jsonb := ${schema}escrow_internal_message(message);
  content bytea := ${schema}escrow_internal_body(parsed);
begin
  perform ${schema}escrow_internal_require(
    jsonb_typeof(parsed -> 'uniqueId') = 'string' and strpos(parsed ->> 'uniqueId', chr(1)) = 0 and content is not null,
    'the message needs uniqueId and body; pass one received message unchanged, as JSON');
  -- A compressed body is not comparable with the body of another delivery.
  call ${schema}escrow_inbox_begin_key(group_name, parsed ->> 'uniqueId', case when parsed ->> 'packed' is null then content end, is_new);
end
$$;

-- Refuses a caller that has misread is_new.
create or replace procedure ${schema}escrow_inbox_finish(applied boolean)
language plpgsql as $$
declare
  is_new text := current_setting('escrowmq.is_new', true);
begin
  perform ${schema}escrow_internal_end('escrow_inbox', '');
  perform ${schema}escrow_internal_require(applied::text = is_new,
    format('is_new was %s, but applied is %s; roll back, and check how your driver returns the result of a procedure',
      is_new, coalesce(applied::text, 'null')));
end
$$;

-- Rows stay for one more day, which covers wrong clocks and the messages that consumers still hold.
create or replace function ${schema}escrow_internal_expiry_ms(age_ms bigint) returns bigint
language plpgsql as $$
begin
  perform ${schema}escrow_internal_require(age_ms >= 0, 'the age must be a number of milliseconds from 0');
  return ${schema}escrow_internal_now_ms() - 86400000 - age_ms;
end
$$;

-- The "case" keeps the planner away from the primary key, which has all rows of the group.
-- The row with an empty group and the group's name as its key has the time at which the next call resumes.
create or replace procedure ${schema}escrow_inbox_clean(group_name text, age_ms bigint, inout deleted integer default null)
language plpgsql set enable_seqscan = off set enable_bitmapscan = off as $$
declare
  before_ms bigint := ${schema}escrow_internal_expiry_ms(age_ms);
  from_ms   bigint;
  last_ms   bigint;
  old_keys  text[];
begin
  perform ${schema}escrow_internal_require(group_name <> '', 'the group must not be empty');
  select processed_at_ms into from_ms from ${schema}escrow_inbox where consumer_group = '' and message_key = group_name;
  select array_agg(message_key), max(processed_at_ms) into old_keys, last_ms from (
    select message_key, processed_at_ms from ${schema}escrow_inbox
      where processed_at_ms >= coalesce(from_ms, 0) and processed_at_ms < before_ms and case when consumer_group = group_name then true end
      order by processed_at_ms limit 1000) batch;
  delete from ${schema}escrow_inbox where consumer_group = group_name and message_key = any (old_keys);
  get diagnostics deleted = row_count;
  insert into ${schema}escrow_inbox (consumer_group, message_key, processed_at_ms) values ('', group_name, coalesce(last_ms, before_ms))
    on conflict (consumer_group, message_key) do update set processed_at_ms = excluded.processed_at_ms;
end
$$;
