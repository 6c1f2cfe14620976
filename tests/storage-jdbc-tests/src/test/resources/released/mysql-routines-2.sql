DELIMITER $$
set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_now_ms$$
set lock_wait_timeout = default$$

create procedure escrow_internal_now_ms(out now_ms bigint)
sql security invoker
begin
  set now_ms = timestampdiff(microsecond, '1970-01-01 00:00:00', utc_timestamp(3)) div 1000;
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_require$$
set lock_wait_timeout = default$$

create procedure escrow_internal_require(valid boolean, problem longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  if valid is not true then
    set problem = left(problem, 128);
    signal sqlstate '22023' set message_text = problem;
  end if;
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_require_json$$
set lock_wait_timeout = default$$

create procedure escrow_internal_require_json(subject longtext character set utf8mb4 collate utf8mb4_bin, document longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  declare slash longtext character set utf8mb4 collate utf8mb4_bin default char(92 using utf8mb4);
  declare bad_token longtext character set utf8mb4 collate utf8mb4_bin default
    '(?:"[^"~x00-~x1f]*+"|-?[0-9]++(?:[.][0-9]++)?+(?:[eE][-+]?[0-9]++)?+|true|false|null)(*SKIP)(*F)|[^][{}:,~x20~t~r~n]';
  if version() like '%MariaDB%' then
    set document = replace(replace(document, concat(slash, slash), '__'), concat(slash, '"'), '__');
    call escrow_internal_require(
      document not regexp replace('~~[^/bfnrtu]', '~', slash) and document not regexp replace(bad_token, '~', slash),
      concat(subject, ' must be valid JSON; use a JSON library'));
  end if;
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_text$$
set lock_wait_timeout = default$$

create procedure escrow_internal_text(subject longtext character set utf8mb4 collate utf8mb4_bin, scalar longtext character set utf8mb4 collate utf8mb4_bin, out plain longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  set plain = json_unquote(scalar);
  call escrow_internal_require(
    json_type(scalar) not in ('OBJECT', 'ARRAY', 'NULL') and length(plain) > 0 and plain not regexp '[[:cntrl:]]',
    concat(left(subject, 70), ' must be a non-empty text without control characters'));
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_append$$
set lock_wait_timeout = default$$

create procedure escrow_internal_append(inout encoded longtext character set utf8mb4 collate utf8mb4_bin, property_name longtext character set utf8mb4 collate utf8mb4_bin, plain longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  set encoded = concat(encoded, property_name, char(1 using utf8mb4), plain, char(2 using utf8mb4));
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_properties$$
set lock_wait_timeout = default$$

create procedure escrow_internal_properties(inout encoded longtext character set utf8mb4 collate utf8mb4_bin, properties longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  declare all_names, all_values, property_name, plain longtext character set utf8mb4 collate utf8mb4_bin;
  declare i integer default 0;
  call escrow_internal_require(json_type(properties) = 'OBJECT', 'properties must be a JSON object');
  set all_names = json_keys(properties), all_values = json_extract(properties, '$.*');
  call escrow_internal_require(json_length(all_names) = json_length(properties), 'a property occurs twice; remove one');
  while i < json_length(all_names) do
    call escrow_internal_text('the name of a property', json_extract(all_names, concat('$[', i, ']')), property_name);
    call escrow_internal_require(
      property_name not regexp '^(EMQ_|TIMER_|__|_SYS_)|^(1ST_POP_TIME|ARRIVE_TIME|BORN_TIMESTAMP|BUYER_ID|CHECK_IMMUNITY_TIME_IN_SECONDS|CLUSTER|CONSUME_START_TIME|CORRECTION_FLAG|CORRELATION_ID|DELAY|DLQ_ORIGIN_MESSAGE_ID|DLQ_ORIGIN_TOPIC|DUP_INFO|EXTEND_UNIQ_INFO|INNER_BASE|INNER_MULTI_DISPATCH|INNER_MULTI_QUEUE_OFFSET|INNER_NUM|INSTANCE_ID|KEYS|MAX_OFFSET|MAX_RECONSUME_TIMES|MIN_OFFSET|MQ2_FLAG|MSG_REGION|MSG_TYPE|ORIGIN_GROUP|ORIGIN_MESSAGE_ID|PGROUP|POP_CK|POP_CK_OFFSET|PUSH_REPLY_TIME|REAL_QID|REAL_TOPIC|RECONSUME_TIME|REDIRECT|REPLY_TO_CLIENT|RETRY_TOPIC|TAGS|TRACE_CONTEXT|TRACE_ON|TRANSACTION_CHECK_TIMES|TRANSFER_FLAG|TRAN_MSG|TRAN_PREPARED_QUEUE_OFFSET|TTL|UNIQ_KEY|WAIT)$',
      concat('the property name ', left(property_name, 70), ' is reserved; choose another name'));
    call escrow_internal_text(concat('the property ', property_name), json_extract(all_values, concat('$[', i, ']')), plain);
    call escrow_internal_append(encoded, property_name, plain);
    set i = i + 1;
  end while;
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_keys$$
set lock_wait_timeout = default$$

create procedure escrow_internal_keys(inout encoded longtext character set utf8mb4 collate utf8mb4_bin, message_keys longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  declare message_key, joined longtext character set utf8mb4 collate utf8mb4_bin;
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

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_delivery_ms$$
set lock_wait_timeout = default$$

create procedure escrow_internal_delivery_ms(option_name longtext character set utf8mb4 collate utf8mb4_bin, given longtext character set utf8mb4 collate utf8mb4_bin, out due_ms bigint)
sql security invoker
begin
  declare now_ms bigint;
  call escrow_internal_now_ms(now_ms);
  if given regexp '^[0-9]{1,18}$' then
    set due_ms = cast(given as signed) + if(option_name = 'delayMs', now_ms, 0);
  elseif option_name = 'deliverAt' and given regexp '^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}(:[0-9]{2}([.][0-9]{1,9})?)?(Z|[+-][0-9]{2}:[0-9]{2})$' then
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

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_option$$
set lock_wait_timeout = default$$

create procedure escrow_internal_option(inout encoded longtext character set utf8mb4 collate utf8mb4_bin, inout ordering_key longtext character set utf8mb4 collate utf8mb4_bin, option_name longtext character set utf8mb4 collate utf8mb4_bin, options longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  declare given, plain longtext character set utf8mb4 collate utf8mb4_bin;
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

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_set_cause$$
set lock_wait_timeout = default$$

create procedure escrow_internal_set_cause(group_name longtext character set utf8mb4 collate utf8mb4_bin, incoming_id longtext character set utf8mb4 collate utf8mb4_bin, step longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  set @escrow_cause = concat(
    length(convert(group_name using utf16)) div 2, ':', group_name, '0:', length(convert(incoming_id using utf16)) div 2, ':', incoming_id);
  set @escrow_step_id = if(incoming_id is null, null, step), @escrow_sent_by_topic = if(incoming_id is null, null, '{}');
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_md5$$
set lock_wait_timeout = default$$

create procedure escrow_internal_md5(content longblob, out digest longtext character set utf8mb4 collate utf8mb4_bin)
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

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_derived_id$$
set lock_wait_timeout = default$$

create procedure escrow_internal_derived_id(topic longtext character set utf8mb4 collate utf8mb4_bin, out message_id longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  declare counter longtext character set utf8mb4 collate utf8mb4_bin default concat('$.s', sha2(topic, 256));
  declare id varchar(32) character set ascii default @escrow_step_id;
  declare group_name varbinary(1020) default @escrow_inbox_group;
  declare inbox_key varbinary(1020) default @escrow_inbox_key;
  declare running boolean default false;
  declare sent integer;
  if @escrow_cause is not null and id is not null then
    select count(*) into running from escrow_step force index (primary)
      where step_id = id and processed_at_ms = (9223372036854775807 - connection_id()) /*!80017 for share */ /*M! lock in share mode */ skip locked;
  elseif @escrow_cause is not null then
    select count(*) into running from escrow_inbox force index (primary)
      where consumer_group = group_name and message_key = inbox_key and processed_at_ms = (9223372036854775807 - connection_id()) /*!80017 for share */ /*M! lock in share mode */ skip locked;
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

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_insert$$
set lock_wait_timeout = default$$

create procedure escrow_internal_insert(topic longtext character set utf8mb4 collate utf8mb4_bin, body longblob, properties longtext character set utf8mb4 collate utf8mb4_bin, ordering_key longtext character set utf8mb4 collate utf8mb4_bin, out message_id longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  declare digits longtext character set utf8mb4 collate utf8mb4_bin default sha2(concat(uuid(), rand()), 256);
  declare key_digest longtext character set utf8mb4 collate utf8mb4_bin;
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
  call escrow_internal_now_ms(now_ms);
  call escrow_internal_append(properties, 'UNIQ_KEY', message_id);
  insert into escrow_outbox (nonce, message_id, topic, key_hash, created_at_ms, body_bytes, properties, body)
    values (nonce, message_id, topic, coalesce(key_hash, nonce), now_ms, length(body), properties, body);
  set callers_id = last_insert_id(callers_id);
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_outbox_add$$
set lock_wait_timeout = default$$

create procedure escrow_outbox_add(topic longtext character set utf8mb4 collate utf8mb4_bin, body longblob, options longtext character set utf8mb4 collate utf8mb4_bin, out message_id longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  declare properties longtext character set utf8mb4 collate utf8mb4_bin default '';
  declare ordering_key longtext character set utf8mb4 collate utf8mb4_bin;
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

set lock_wait_timeout = 5$$
drop procedure if exists escrow_send$$
set lock_wait_timeout = default$$

create procedure escrow_send(topic longtext character set utf8mb4 collate utf8mb4_bin, body longblob, options longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  declare message_id varchar(32);
  call escrow_outbox_add(topic, body, options, message_id);
  select message_id;
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_require_transaction$$
set lock_wait_timeout = default$$

create procedure escrow_internal_require_transaction()
sql security invoker
begin
  declare exit handler for 1305
    call escrow_internal_require(false, 'call this procedure in a transaction, with auto-commit off');
  savepoint escrow_probe;
  release savepoint escrow_probe;
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_member$$
set lock_wait_timeout = default$$

create procedure escrow_internal_member(document longtext character set utf8mb4 collate utf8mb4_bin, member_name longtext character set utf8mb4 collate utf8mb4_bin, out plain longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  declare quoted longtext character set utf8mb4 collate utf8mb4_bin default if(json_valid(document), json_extract(document, concat('$.', member_name)), null);
  set plain = if(left(quoted, 1) = '"', json_unquote(quoted), null);
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_body$$
set lock_wait_timeout = default$$

create procedure escrow_internal_body(message longtext character set utf8mb4 collate utf8mb4_bin, out body longblob)
sql security invoker
begin
  declare encoded longtext character set utf8mb4 collate utf8mb4_bin;
  call escrow_internal_member(message, 'bodyBase64', encoded);
  if encoded is null then
    call escrow_internal_member(message, 'body', body);
  else
    set body = from_base64(encoded);
  end if;
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_inbox_begin_key$$
set lock_wait_timeout = default$$

create procedure escrow_inbox_begin_key(group_name longtext character set utf8mb4 collate utf8mb4_bin, inbox_key longtext character set utf8mb4 collate utf8mb4_bin, content longblob)
sql security invoker
begin
  declare is_new boolean default true;
  declare is_other boolean;
  declare given_hash varbinary(64) default sha2(content, 256);
  declare mark bigint default (9223372036854775807 - connection_id());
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

set lock_wait_timeout = 5$$
drop procedure if exists escrow_inbox_begin$$
set lock_wait_timeout = default$$

create procedure escrow_inbox_begin(group_name longtext character set utf8mb4 collate utf8mb4_bin, message longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  declare unique_id, packed longtext character set utf8mb4 collate utf8mb4_bin;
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

set lock_wait_timeout = 5$$
drop procedure if exists escrow_inbox_end$$
set lock_wait_timeout = default$$

create procedure escrow_inbox_end()
sql security invoker
begin
  declare group_name varbinary(1020) default @escrow_inbox_group;
  declare inbox_key varbinary(1020) default @escrow_inbox_key;
  declare now_ms bigint;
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

set lock_wait_timeout = 5$$
drop procedure if exists escrow_inbox_finish$$
set lock_wait_timeout = default$$

create procedure escrow_inbox_finish(applied boolean)
sql security invoker
begin
  call escrow_internal_require(@escrow_inbox_group is null or (applied <> 0) = (@escrow_inbox_key is not null),
    concat('is_new was ', @escrow_inbox_key is not null, ', but applied is ', coalesce(applied, 'null'),
      '; roll back, and check how your driver returns the result of a procedure'));
  call escrow_inbox_end();
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_expiry_ms$$
set lock_wait_timeout = default$$

create procedure escrow_internal_expiry_ms(age_ms bigint, out before_ms bigint)
sql security invoker
begin
  call escrow_internal_require(age_ms >= 0, 'the age must be a number of milliseconds from 0');
  call escrow_internal_now_ms(before_ms);
  set before_ms = before_ms - 86400000 - age_ms;
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_inbox_clean$$
set lock_wait_timeout = default$$

create procedure escrow_inbox_clean(group_name longtext character set utf8mb4 collate utf8mb4_bin, age_ms bigint)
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

set lock_wait_timeout = 5$$
drop procedure if exists escrow_saga_start$$
set lock_wait_timeout = default$$

create procedure escrow_saga_start(saga longtext character set utf8mb4 collate utf8mb4_bin, saga_key longtext character set utf8mb4 collate utf8mb4_bin, steps longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  declare body longtext character set utf8mb4 collate utf8mb4_bin default concat('{"saga":', json_quote(saga), ',"key":', json_quote(saga_key), ',"steps":', steps, '}');
  declare step, step_name, within_ms, step_names, properties longtext character set utf8mb4 collate utf8mb4_bin default '';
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
  call escrow_internal_insert('EMQ_SAGA', body, properties, null, message_id);
  select message_id;
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_command$$
set lock_wait_timeout = default$$

create procedure escrow_internal_command(message longtext character set utf8mb4 collate utf8mb4_bin, out command longtext character set utf8mb4 collate utf8mb4_bin, out id varchar(32) character set ascii, out action longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  declare given_id, outcome longtext character set utf8mb4 collate utf8mb4_bin;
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

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_lock_step$$
set lock_wait_timeout = default$$

create procedure escrow_internal_lock_step(command longtext character set utf8mb4 collate utf8mb4_bin, id varchar(32) character set ascii, action longtext character set utf8mb4 collate utf8mb4_bin, ending boolean, out step_state longtext character set utf8mb4 collate utf8mb4_bin, out saved longtext character set utf8mb4 collate utf8mb4_bin, out due longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  declare now_ms bigint;
  declare running boolean;
  declare outcome longtext character set utf8mb4 collate utf8mb4_bin;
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
    concat('escrow_step_begin and escrow_step_end were not paired for step ', id, '; see docs/sql-routines.md'));
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_reply$$
set lock_wait_timeout = default$$

create procedure escrow_internal_reply(command longtext character set utf8mb4 collate utf8mb4_bin, members longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  declare service, message_id longtext character set utf8mb4 collate utf8mb4_bin;
  declare token longtext character set utf8mb4 collate utf8mb4_bin default json_extract(command, '$.token');
  declare attempt longtext character set utf8mb4 collate utf8mb4_bin default json_extract(command, '$.attempt');
  -- A plain read would start the caller's snapshot, and a locking read of a missing row causes deadlocks.
  begin
    declare continue handler for 1062 begin end;
    insert into escrow_step (step_id, state, answer, processed_at_ms) values ('database-id', 'CLOSED', uuid(), 9223372036854775807);
  end;
  select answer into service from escrow_step where step_id = 'database-id' lock in share mode;
  set members = concat_ws(',', concat('"token":', token), members, concat('"attempt":', attempt), concat('"service":', json_quote(service)));
  call escrow_internal_insert('EMQ_SAGA', concat('{', members, '}'), '', null, message_id);
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_finish_step$$
set lock_wait_timeout = default$$

create procedure escrow_internal_finish_step(message longtext character set utf8mb4 collate utf8mb4_bin, outcome_state longtext character set utf8mb4 collate utf8mb4_bin, outcome longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  declare command, action, saved, due longtext character set utf8mb4 collate utf8mb4_bin;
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

set lock_wait_timeout = 5$$
drop procedure if exists escrow_step_begin$$
set lock_wait_timeout = default$$

create procedure escrow_step_begin(message longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  declare command, action, step_name, step_state, saved, due longtext character set utf8mb4 collate utf8mb4_bin;
  declare id varchar(32) character set ascii;
  call escrow_internal_command(message, command, id, action);
  call escrow_internal_lock_step(command, id, action, false, step_state, saved, due);
  savepoint escrow_step;
  if due <> 'none' then
    update escrow_step set processed_at_ms = (9223372036854775807 - connection_id()) where step_id = id;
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

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_end_step$$
set lock_wait_timeout = default$$

create procedure escrow_internal_end_step(message longtext character set utf8mb4 collate utf8mb4_bin, answer longtext character set utf8mb4 collate utf8mb4_bin, prefix longtext character set utf8mb4 collate utf8mb4_bin)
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

set lock_wait_timeout = 5$$
drop procedure if exists escrow_step_end$$
set lock_wait_timeout = default$$

create procedure escrow_step_end(message longtext character set utf8mb4 collate utf8mb4_bin, answer longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  call escrow_internal_end_step(message, answer, ' ');
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_step_end_reserved$$
set lock_wait_timeout = default$$

create procedure escrow_step_end_reserved(message longtext character set utf8mb4 collate utf8mb4_bin, answer longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  call escrow_internal_end_step(message, answer, char(9 using utf8mb4));
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_require_action$$
set lock_wait_timeout = default$$

create procedure escrow_internal_require_action(action longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  declare due longtext character set utf8mb4 collate utf8mb4_bin default @escrow_step_action;
  call escrow_internal_require(due is null or action = due,
    concat('the action was ', due, ', not ', left(coalesce(action, 'null'), 20),
      '; roll back, and check how your driver returns the result of a procedure'));
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_step_finish$$
set lock_wait_timeout = default$$

create procedure escrow_step_finish(message longtext character set utf8mb4 collate utf8mb4_bin, action longtext character set utf8mb4 collate utf8mb4_bin, answer longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  call escrow_internal_require_action(action);
  call escrow_step_end(message, answer);
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_step_finish_reserved$$
set lock_wait_timeout = default$$

create procedure escrow_step_finish_reserved(message longtext character set utf8mb4 collate utf8mb4_bin, action longtext character set utf8mb4 collate utf8mb4_bin, answer longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  call escrow_internal_require_action(action);
  call escrow_step_end_reserved(message, answer);
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_internal_reject_step$$
set lock_wait_timeout = default$$

create procedure escrow_internal_reject_step(message longtext character set utf8mb4 collate utf8mb4_bin, reason longtext character set utf8mb4 collate utf8mb4_bin, refusing boolean)
sql security invoker
begin
  declare quoted longtext character set utf8mb4 collate utf8mb4_bin default json_quote(left(coalesce(reason, ''), 1000));
  declare command, action, place longtext character set utf8mb4 collate utf8mb4_bin;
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

set lock_wait_timeout = 5$$
drop procedure if exists escrow_step_refuse$$
set lock_wait_timeout = default$$

create procedure escrow_step_refuse(message longtext character set utf8mb4 collate utf8mb4_bin, reason longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  call escrow_internal_reject_step(message, reason, true);
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_step_fail$$
set lock_wait_timeout = default$$

create procedure escrow_step_fail(message longtext character set utf8mb4 collate utf8mb4_bin, reason longtext character set utf8mb4 collate utf8mb4_bin)
sql security invoker
begin
  call escrow_internal_reject_step(message, reason, false);
end$$

set lock_wait_timeout = 5$$
drop procedure if exists escrow_step_clean$$
set lock_wait_timeout = default$$

create procedure escrow_step_clean(age_ms bigint)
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

set lock_wait_timeout = 5$$
alter procedure escrow_send comment 'EscrowMQ routines, version 2'$$
set lock_wait_timeout = default$$
DELIMITER ;
