-- The columns that Seata's state machine reads and writes.
create table seata_state_machine_def (
  id text primary key, name text, tenant_id text, app_name text, type text, comment_ text, ver text,
  gmt_create timestamp, status text, content text, recover_strategy text);
create table seata_state_machine_inst (
  id text primary key, machine_id text, tenant_id text, parent_id text, gmt_started timestamp, business_key text, start_params text,
  gmt_end timestamp, excep bytea, end_params text, status text, compensation_status text, is_running boolean, gmt_updated timestamp,
  unique (business_key, tenant_id));
create table seata_state_inst (
  id text, machine_inst_id text, name text, type text, service_name text, service_method text, service_type text, business_key text,
  state_id_compensated_for text, state_id_retried_for text, gmt_started timestamp, is_for_update boolean, input_params text,
  output_params text, status text, excep bytea, gmt_updated timestamp, gmt_end timestamp, primary key (id, machine_inst_id));
