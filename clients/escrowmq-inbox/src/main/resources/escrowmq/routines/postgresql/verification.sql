-- Returns the database's random id. Like the marks, it is in an inbox row with an empty group that no cleaning deletes.
create or replace function ${schema}escrow_internal_database_id() returns text
language plpgsql set enable_seqscan = off as $$
begin
  insert into ${schema}escrow_inbox (consumer_group, message_key, processed_at_ms, content_hash)
    values ('', '/database', 9223372036854775807, replace(gen_random_uuid()::text, '-', ''))
    on conflict do nothing;
  return (select content_hash from ${schema}escrow_inbox where consumer_group = '' and message_key = '/database');
end
$$;

-- Adds a row's identity to a receipt. The server expects the row to exist from the acknowledgement on.
create or replace function ${schema}escrow_internal_receipt(row_id text, delivery text) returns text
language plpgsql as $$
begin
  perform ${schema}escrow_internal_require(row_id is not null,
    'the message has no finished row; ask for the receipt after the finish procedure, with the same arguments as for begin');
  perform ${schema}escrow_internal_require(delivery <> '', 'the receipt of the received message is missing');
  return ${schema}escrow_internal_database_id() || '~' || row_id || '~' || delivery;
end
$$;

create or replace procedure ${schema}escrow_inbox_receipt(
    group_name text, inbox_key text, delivery text, inout receipt text default null)
language plpgsql set enable_seqscan = off as $$
begin
  receipt := ${schema}escrow_internal_receipt(
    (select 'i-' || encode(convert_to(group_name, 'UTF8'), 'hex') || '-' || encode(convert_to(inbox_key, 'UTF8'), 'hex')
      from ${schema}escrow_inbox where consumer_group = group_name and message_key = inbox_key),
    delivery);
end
$$;

create or replace procedure ${schema}escrow_step_receipt(message text, inout receipt text default null)
language plpgsql set enable_seqscan = off as $$
declare
  id text := ${schema}escrow_internal_command(message) ->> 'id';
begin
  receipt := ${schema}escrow_internal_receipt(
    (select 's-' || id || '-' || state from ${schema}escrow_step where step_id = id and state <> 'NEW'),
    ${schema}escrow_internal_message(message) ->> 'receipt');
end
$$;

-- A step leaves the state DONE with its undo or confirmation, and keeps any other state.
create or replace function ${schema}escrow_internal_has_row(row_id text) returns boolean
language plpgsql set enable_seqscan = off as $$
declare
  parts text[] := string_to_array(row_id, '-');
begin
  if parts[1] = 's' then
    return exists (select from ${schema}escrow_step where step_id = parts[2] and parts[3] in ('DONE', state));
  end if;
  return exists (select from ${schema}escrow_inbox
    where consumer_group = convert_from(decode(parts[2], 'hex'), 'UTF8') and message_key = convert_from(decode(parts[3], 'hex'), 'UTF8'));
end
$$;

-- Runs the checks of the server's last response. A mark is committed after the rows of its check, so it stands for them.
create or replace procedure ${schema}escrow_verify(response text, inout report text default null)
language plpgsql set enable_seqscan = off as $$
declare
  parsed     jsonb := response::jsonb;
  one        jsonb;
  found_mark bigint;
  missing    bigint;
begin
  report := ${schema}escrow_internal_database_id();
  perform ${schema}escrow_internal_require(parsed is null or parsed = 'null' or jsonb_typeof(parsed -> 'checks') = 'array',
    'pass null, or the last response of the route verify unchanged, as JSON');
  for one in select jsonb_array_elements(parsed -> 'checks') where parsed ->> 'database' = report loop
    select coalesce(max(content_hash::bigint), 0) into found_mark from ${schema}escrow_inbox
      where consumer_group = '' and message_key = '/' || (one ->> 'key');
    select count(*) into missing from jsonb_array_elements_text(one -> 'rows') row_id where not ${schema}escrow_internal_has_row(row_id);
    if missing = 0 and found_mark >= (one ->> 'previous')::bigint and found_mark < (one ->> 'next')::bigint then
      insert into ${schema}escrow_inbox as stored (consumer_group, message_key, processed_at_ms, content_hash)
        values ('', '/' || (one ->> 'key'), 9223372036854775807, one ->> 'next')
        on conflict (consumer_group, message_key)
        do update set content_hash = greatest(stored.content_hash::bigint, excluded.content_hash::bigint);
    end if;
    report := report || ' ' || concat_ws(':', one ->> 'key', one ->> 'next', found_mark, missing);
  end loop;
end
$$;
