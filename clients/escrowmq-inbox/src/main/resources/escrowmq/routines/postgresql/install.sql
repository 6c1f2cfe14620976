-- ${versionMark}. The script is one statement, so applications see all of it or nothing.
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
if exists (select from pg_class where relname = 'escrow_intake' and relnamespace = coalesce(to_regnamespace(nullif(rtrim('${schema}', '.'), '')), home)) then
  raise 'the schema has an intake, whose waiting rows new messages would overtake'
    using hint = 'Run "mq table convert-intake", which also installs the routines.';
end if;

${routines}
drop procedure if exists ${removed};

-- Without a schema in their text, the routines are bound to the tables that this session sees.
-- If it sees none, each caller's search_path chooses the tables.
select array_agg(relnamespace) filter (where pg_table_is_visible(oid)),
    string_agg(distinct relnamespace::regnamespace::text, ', ') filter (where not pg_table_is_visible(oid)
      and not exists (select from pg_proc where pronamespace = relnamespace and proname = 'escrow_outbox_add'))
  into table_homes, other_homes from pg_class where relname = any (table_names);
if '${schema}' <> '' or table_homes is null then
  return;
elsif followed and other_homes is not null then
  raise warning 'the routines keep following each caller''s search_path, because callers may use them for the tables in %', other_homes
    using hint = 'To bind the routines to one schema, print the script with --schema.';
  return;
end if;
select string_agg(quote_ident(nspname), ', ' order by array_position(current_schemas(false), nspname)) into bound_path
  from pg_namespace where oid = any (table_homes || home);
for public_entry in select oid from pg_proc where pronamespace = home and proname = any ('{${publicNames}}') loop
  execute format('alter routine %s set search_path = %s, pg_temp', public_entry, bound_path);
end loop;
end
$escrowmq$
