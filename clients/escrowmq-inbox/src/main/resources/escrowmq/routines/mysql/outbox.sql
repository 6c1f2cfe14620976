-- All routines are procedures, because a server with a binary log lets only SUPER create functions.
-- An upgrade replaces them one by one, between the calls of open transactions. A procedure therefore follows
-- those that it calls, and keeps its parameters and the meaning of its variables.
create procedure ${schema}escrow_internal_now_ms(out now_ms bigint)
sql security invoker
begin
  set now_ms = timestampdiff(microsecond, '1970-01-01 00:00:00', utc_timestamp(3)) div 1000;
end$$

-- Raises the problem unless the condition is true. A null condition also fails.
create procedure ${schema}escrow_internal_require(valid boolean, problem ${text})
sql security invoker
begin
  if valid is not true then
    set problem = left(problem, 128);
    signal sqlstate '22023' set message_text = problem;
  end if;
end$$

-- MariaDB accepts unknown escapes and incomplete numbers, which the server refuses after the commit.
-- The pattern skips all valid tokens, and has ~ for a backslash, whose literal depends on sql_mode.
create procedure ${schema}escrow_internal_require_json(subject ${text}, document ${text})
sql security invoker
begin
  declare slash ${text} default char(92 using utf8mb4);
  declare bad_token ${text} default
    '(?:"[^"~x00-~x1f]*+"|-?[0-9]++(?:[.][0-9]++)?+(?:[eE][-+]?[0-9]++)?+|true|false|null)(*SKIP)(*F)|[^][{}:,~x20~t~r~n]';
  if version() like '%MariaDB%' then
    set document = replace(replace(document, concat(slash, slash), '__'), concat(slash, '"'), '__');
    call escrow_internal_require(
      document not regexp replace('~~[^/bfnrtu]', '~', slash) and document not regexp replace(bad_token, '~', slash),
      concat(subject, ' must be valid JSON; use a JSON library'));
  end if;
end$$

-- Returns the text of a JSON scalar that may become part of a property.
create procedure ${schema}escrow_internal_text(subject ${text}, scalar ${text}, out plain ${text})
sql security invoker
begin
  set plain = json_unquote(scalar);
  call escrow_internal_require(
    json_type(scalar) not in ('OBJECT', 'ARRAY', 'NULL') and length(plain) > 0 and plain not regexp '[[:cntrl:]]',
    concat(left(subject, 70), ' must be a non-empty text without control characters'));
end$$

create procedure ${schema}escrow_internal_append(inout encoded ${text}, property_name ${text}, plain ${text})
sql security invoker
begin
  set encoded = concat(encoded, property_name, char(1 using utf8mb4), plain, char(2 using utf8mb4));
end$$

create procedure ${schema}escrow_internal_properties(inout encoded ${text}, properties ${text})
sql security invoker
begin
  declare all_names, all_values, property_name, plain ${text};
  declare i integer default 0;
  call escrow_internal_require(json_type(properties) = 'OBJECT', 'properties must be a JSON object');
  set all_names = json_keys(properties), all_values = json_extract(properties, '$.*');
  call escrow_internal_require(json_length(all_names) = json_length(properties), 'a property occurs twice; remove one');
  while i < json_length(all_names) do
    call escrow_internal_text('the name of a property', json_extract(all_names, concat('$[', i, ']')), property_name);
    call escrow_internal_require(
      property_name not regexp '${reservedProperties}',
      concat('the property name ', left(property_name, 70), ' is reserved; choose another name'));
    call escrow_internal_text(concat('the property ', property_name), json_extract(all_values, concat('$[', i, ']')), plain);
    call escrow_internal_append(encoded, property_name, plain);
    set i = i + 1;
  end while;
end$$

create procedure ${schema}escrow_internal_keys(inout encoded ${text}, message_keys ${text})
sql security invoker
begin
  declare message_key, joined ${text};
  declare i integer default 0;
  call escrow_internal_require(json_type(message_keys) = 'ARRAY', 'keys must be a JSON array');
  while i < json_length(message_keys) do
    call escrow_internal_text('a key', json_extract(message_keys, concat('$[', i, ']')), message_key);
    call escrow_internal_require(locate(' ', message_key) = 0, 'a key must not contain spaces');
    set joined = concat_ws(' ', joined, message_key), i = i + 1;
  end while;
  if joined is not null then
    call escrow_internal_append(encoded, 'KEYS', joined);
  end if;
end$$

create procedure ${schema}escrow_internal_delivery_ms(option_name ${text}, given ${text}, out due_ms bigint)
sql security invoker
begin
  declare now_ms bigint;
  call escrow_internal_now_ms(now_ms);
  if given regexp '^[0-9]{1,18}$' then
    set due_ms = cast(given as signed) + if(option_name = 'delayMs', now_ms, 0);
  elseif option_name = 'deliverAt' and given regexp '${isoTime}' then
    set given = replace(given, 'Z', '+00:00');
    set due_ms = timestampdiff(microsecond, '1970-01-01 00:00:00', left(given, least(23, length(given) - 6))) div 1000
      - time_to_sec(right(given, 5)) * if(substr(given, -6, 1) = '-', -1000, 1000);
  end if;
  call escrow_internal_require(due_ms in (0, 1) or due_ms >= 100000000000,
    'delayMs must be a whole number from 0, and deliverAt epoch milliseconds or ISO-8601 with an offset');
  call escrow_internal_require(due_ms <= now_ms + 31536000000,
    'the delivery time is more than 365 days ahead; choose an earlier time');
  set due_ms = greatest(due_ms, 1);
end$$

-- Encodes one option of a message as properties.
create procedure ${schema}escrow_internal_option(inout encoded ${text}, inout ordering_key ${text}, option_name ${text}, options ${text})
sql security invoker
begin
  declare given, plain ${text};
  call escrow_internal_require(
    cast(option_name as binary) in ('tag', 'keys', 'orderingKey', 'priority', 'delayMs', 'deliverAt', 'properties'),
    concat('unknown option ', left(option_name, 38), '; use tag, keys, orderingKey, priority, delayMs, deliverAt or properties'));
  set given = json_extract(options, concat('$.', option_name));
  if given <> 'null' then
    case option_name
      when 'properties' then
        call escrow_internal_properties(encoded, given);
      when 'keys' then
        call escrow_internal_keys(encoded, given);
      when 'tag' then
        call escrow_internal_text(option_name, given, plain);
        call escrow_internal_append(encoded, 'TAGS', plain);
      when 'orderingKey' then
        call escrow_internal_text(option_name, given, ordering_key);
        call escrow_internal_append(encoded, '__SHARDINGKEY', ordering_key);
      when 'priority' then
        call escrow_internal_require(given regexp '^"?[0-9]{1,9}"?$', 'priority must be a whole number from 0');
        call escrow_internal_append(encoded, '_SYS_MSG_PRIORITY_', json_unquote(given));
      else
        call escrow_internal_delivery_ms(option_name, json_unquote(given), plain);
        call escrow_internal_append(encoded, 'TIMER_DELIVER_MS', plain);
    end case;
  end if;
end$$

-- Names the incoming message from which this transaction derives the ids of its own messages; null for none.
-- The step is null for a message of the inbox.
create procedure ${schema}escrow_internal_set_cause(group_name ${text}, incoming_id ${text}, step ${text})
sql security invoker
begin
  set @escrow_cause = concat(
    length(convert(group_name using utf16)) div 2, ':', group_name, '0:', length(convert(incoming_id using utf16)) div 2, ':', incoming_id);
  set @escrow_step_id = if(incoming_id is null, null, step), @escrow_sent_by_topic = if(incoming_id is null, null, '{}');
end$$

-- Computes MD5 (RFC 1321), which MySQL 9.6 has moved into an optional component. The hash protects nothing.
create procedure ${schema}escrow_internal_md5(content longblob, out digest ${text})
sql security invoker
begin
  declare mask bigint unsigned default 4294967295;
  declare sum_a bigint unsigned default 1732584193;
  declare sum_b bigint unsigned default 4023233417;
  declare sum_c bigint unsigned default 2562383102;
  declare sum_d bigint unsigned default 271733878;
  declare a, b, c, d, mixed bigint unsigned;
  declare shifts binary(16) default x'070C111605090E14040B1017060A0F15';
  declare chunk binary(64);
  declare done, i, shift integer default 0;
  set content = concat(content, x'80', repeat(x'00', (119 - length(content) % 64) % 64),
    reverse(unhex(lpad(hex(length(content) * 8), 16, '0'))));
  while done < length(content) do
    set chunk = substr(content, done + 1, 64), a = sum_a, b = sum_b, c = sum_c, d = sum_d, i = 0;
    while i < 64 do
      set mixed = mask & (a + floor(abs(sin(i + 1)) * 4294967296)
        + (mask & case i div 16 when 0 then (b & c) | (~b & d) when 1 then (d & b) | (~d & c) when 2 then b ^ c ^ d else c ^ (b | ~d) end)
        + conv(hex(reverse(substr(chunk,
          case i div 16 when 0 then i when 1 then 5 * i + 1 when 2 then 3 * i + 5 else 7 * i end % 16 * 4 + 1, 4))), 16, 10));
      set shift = ascii(substr(shifts, i div 16 * 4 + i % 4 + 1, 1));
      set a = d, d = c, c = b, b = mask & (b + ((mixed << shift) | (mixed >> (32 - shift)))), i = i + 1;
    end while;
    set sum_a = mask & (sum_a + a), sum_b = mask & (sum_b + b), sum_c = mask & (sum_c + c), sum_d = mask & (sum_d + d), done = done + 64;
  end while;
  set digest = if(content is null, null,
    lower(hex(reverse(unhex(concat(lpad(hex((sum_d << 32) | sum_c), 16, '0'), lpad(hex((sum_b << 32) | sum_a), 16, '0')))))));
end$$

-- Returns the next derived id (docs/internals/formats/checkpoints.md), or null without an incoming message.
-- Variables survive a rollback, so they count only while the inbox or step row is marked as running in this session.
-- The reads lock, because a plain read would start the caller's snapshot. They skip the row of another transaction.
create procedure ${schema}escrow_internal_derived_id(topic ${text}, out message_id ${text})
sql security invoker
begin
  declare counter ${text} default concat('$.s', sha2(topic, 256));
  declare id varchar(32) character set ascii default @escrow_step_id;
  declare group_name varbinary(1020) default @escrow_inbox_group;
  declare inbox_key varbinary(1020) default @escrow_inbox_key;
  declare running boolean default false;
  declare sent integer;
  if @escrow_cause is not null and id is not null then
    select count(*) into running from escrow_step force index (primary)
      where step_id = id and processed_at_ms = ${runningMark} ${forShare} skip locked;
  elseif @escrow_cause is not null then
    select count(*) into running from escrow_inbox force index (primary)
      where consumer_group = group_name and message_key = inbox_key and processed_at_ms = ${runningMark} ${forShare} skip locked;
  end if;
  if running then
    if left(@escrow_sent_by_topic, 3) = '{"t' then
      -- The transaction has already sent through the routines of version 1.
      call escrow_internal_md5(topic, counter);
      set counter = concat('$.t', counter);
    end if;
    set sent = coalesce(json_unquote(json_extract(@escrow_sent_by_topic, counter)), 0);
    set @escrow_sent_by_topic = json_set(@escrow_sent_by_topic, counter, sent + 1);
    set message_id = concat('F0DE21ED', upper(left(sha2(concat(@escrow_cause, length(topic), ':', topic, length(sent), ':', sent), 256), 24)));
  elseif @escrow_cause is not null then
    call escrow_internal_set_cause(null, null, null);
    if id is null then
      set @escrow_inbox_group = null, @escrow_inbox_key = null;
    else
      set @escrow_step_action = null;
    end if;
  end if;
end$$

-- Locks an ordering key until the commit, as OutboxTable.send does (docs/internals/formats/outbox-tables.md).
-- The procedure has its definer's privileges, because senders may only insert. A negative id belongs to no message.
-- Without a transaction (error 1305), the row would become visible, so the deletion only waits for the key's holder.
create procedure ${schema}escrow_internal_lock_key(lock_id bigint)
sql security definer
begin
  declare in_transaction boolean default true;
  declare continue handler for 1305 set in_transaction = false;
  if lock_id < 0 then
    savepoint escrow_probe;
    release savepoint escrow_probe;
    if in_transaction then
      insert into escrow_outbox (id, state, nonce, message_id, topic, key_hash, created_at_ms, body_bytes, properties, body)
        values (lock_id, 'lock', 0, '-', '-', 0, 0, 0, '-', '-') on duplicate key update nonce = 0;
    end if;
    delete from escrow_outbox where id = lock_id;
  end if;
end$$

-- A send with auto-commit holds no lock, so a transaction may have taken the key just before its insert.
-- The send then returns only after that transaction, and either order of their messages is right.
-- A transaction of its own would stay open after KILL QUERY. The message is committed, so no timeout ends the wait.
create procedure ${schema}escrow_internal_await_key(lock_id bigint)
sql security invoker
begin
  declare waiting boolean default false;
  declare continue handler for 1205, 1213 set waiting = true;
  begin
    declare exit handler for 1305 set waiting = true;
    savepoint escrow_probe;
    release savepoint escrow_probe;
  end;
  while waiting do
    set waiting = false;
    call escrow_internal_lock_key(lock_id);
  end while;
end$$

-- Inserts a valid message. The key hash is the low half of a version 3 UUID, as in Java.
create procedure ${schema}escrow_internal_insert(topic ${text}, body longblob, properties ${text}, ordering_key ${text}, out message_id ${text})
sql security invoker
begin
  declare digits ${text} default sha2(concat(uuid(), rand()), 256);
  declare key_digest ${text};
  declare nonce, key_hash, now_ms bigint;
  declare callers_id bigint unsigned default last_insert_id();
  call escrow_internal_derived_id(topic, message_id);
  set message_id = coalesce(message_id, upper(left(digits, 32)));
  set nonce = conv(right(digits, 16), 16, -10);
  -- Decided in each call, because procedures survive an upgrade of the database.
  if version() regexp '^(8|9[.][0-5])[.]|MariaDB' then
    set key_digest = md5(concat(topic, ' ', ordering_key));
  elseif ordering_key is not null then
    call escrow_internal_md5(concat(topic, ' ', ordering_key), key_digest);
  end if;
  set key_hash = conv(right(key_digest, 16), 16, -10);
  set key_hash = cast(key_hash & 4611686018427387903 as signed) - 9223372036854775807 - 1;
  if key_hash is not null then
    call escrow_internal_lock_key(key_hash);
  end if;
  call escrow_internal_now_ms(now_ms);
  call escrow_internal_append(properties, 'UNIQ_KEY', message_id);
  insert into escrow_outbox (nonce, message_id, topic, key_hash, created_at_ms, body_bytes, properties, body)
    values (nonce, message_id, topic, coalesce(key_hash, nonce), now_ms, length(body), properties, body);
  set callers_id = last_insert_id(callers_id);
  if key_hash is not null then
    call escrow_internal_await_key(key_hash);
  end if;
end$$

-- The form of escrow_send for triggers and routines.
create procedure ${schema}escrow_outbox_add(topic ${text}, body longblob, options ${text}, out message_id ${text})
sql security invoker
begin
  declare properties ${text} default '';
  declare ordering_key ${text};
  declare i integer default 0;
  call escrow_internal_require(topic not regexp '[^A-Za-z0-9_|%-]|^%' and length(topic) between 1 and 127,
    'the name of a topic has 1 to 127 letters, digits, - and _, and no dots');
  call escrow_internal_require(length(body) <= 4194304,
    'the body is null or exceeds 4194304 bytes; store large data elsewhere and send a reference');
  if options <> 'null' then
    call escrow_internal_require_json('the options', options);
    call escrow_internal_require(json_valid(options) and json_type(options) = 'OBJECT', 'the options must be a JSON object or null');
    while i < json_length(json_keys(options)) do
      call escrow_internal_option(properties, ordering_key, json_unquote(json_extract(json_keys(options), concat('$[', i, ']'))), options);
      set i = i + 1;
    end while;
    call escrow_internal_require(
      (json_type(json_extract(options, '$.priority')) <> 'NULL' and ordering_key is not null
        or json_type(json_extract(options, '$.delayMs')) <> 'NULL' and json_type(json_extract(options, '$.deliverAt')) <> 'NULL') is not true,
      'priority excludes orderingKey, and delayMs excludes deliverAt; omit one of them');
    call escrow_internal_require(length(properties) <= 32500,
      'the tag, keys and properties exceed 32500 bytes; move data into the body');
  end if;
  call escrow_internal_insert(topic, body, properties, ordering_key, message_id);
end$$

-- Sends a message if the transaction of the caller commits.
create procedure ${schema}escrow_send(topic ${text}, body longblob, options ${text})
sql security invoker
begin
  declare message_id varchar(32);
  call escrow_outbox_add(topic, body, options, message_id);
  select message_id;
end$$
