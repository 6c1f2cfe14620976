package io.escrowmq.storage.jdbc.database;

import io.escrowmq.spi.storage.IntakeScope;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jdbi.v3.core.Handle;

/** What differs between databases when applications leave messages in them. Stateless. */
public sealed interface IntakeDialect {

  /** True if a store in this database can take rows and append messages in one transaction. */
  boolean inStore();

  /** True if applications can call a server that sleeps. */
  boolean calls();

  /**
   * The transactions that may have inserted into a table and not ended, under names that do not
   * come again; empty if the database does not tell.
   */
  default Optional<Set<String>> writers(Handle handle, String table) {
    return Optional.empty();
  }

  /**
   * An expression that says why a row is too long to be a message, or that it is not: an empty
   * text. Only of columns that the tables themselves do not limit.
   */
  String defect();

  /** The condition that a row belongs to a part. */
  String inPart(IntakeScope scope);

  /**
   * Which rights the session lacks, if any.
   *
   * @param table the name of a table by its suffix
   */
  Optional<String> missingRights(Handle handle, UnaryOperator<String> table);

  /**
   * What an administrator should change about an intake that works, a sentence each.
   *
   * @param table the name of a table or function by what follows {@code escrow_intake}
   */
  default List<String> advice(Handle handle, UnaryOperator<String> table) {
    return List.of();
  }

  /** PostgreSQL 14 and later. */
  record Postgres() implements IntakeDialect {

    private record Right(String suffix, String privilege) {}

    private static final List<Right> RIGHTS =
        List.of(
            new Right("", "select"),
            new Right("", "update"),
            new Right("", "delete"),
            new Right("_rejected", "select"),
            new Right("_rejected", "insert"),
            new Right("_state", "update"),
            new Right("_mover", "select"),
            new Right("_mover", "insert"),
            new Right("_mover", "update"));

    /** What an application fills in; the other columns are the database's. */
    private static final String MESSAGE_COLUMNS =
        "topic, body, message_keys, tags, properties, ordering_key, deliver_at_ms";

    /** Roles that may fill in the others; neither the owner nor this server. */
    private static final String WIDE_RIGHTS =
        "select distinct case grantee when 0 then 'public' else grantee::regrole::text end from"
            + " (select c.relowner, (aclexplode(c.relacl)).* from pg_class c where c.oid ="
            + " cast(? as text)::regclass union all select c.relowner, (aclexplode(a.attacl)).* from"
            + " pg_class c join pg_attribute a on a.attrelid = c.oid where c.oid ="
            + " cast(? as text)::regclass and a.attname in ('id', 'enqueued_at_ms', 'tx')) granted"
            + " where privilege_type = 'INSERT' and grantee <> relowner and grantee <>"
            + " (select oid from pg_roles where rolname = current_user) order by 1";

    /** How the name of a transaction begins that has no session. */
    private static final String UNKNOWN = "-1/";

    /**
     * An insert takes this lock before its row gets an id, and keeps it until its transaction ends.
     */
    private static final String WRITERS =
        "select distinct virtualtransaction from pg_locks where locktype = 'relation' and mode ="
            + " 'RowExclusiveLock' and relation = cast(? as text)::regclass and database = (select"
            + " oid from pg_database where datname = current_database()) union all select '-1/' from"
            + " pg_sequence where seqcache > 1 and seqrelid = pg_get_serial_sequence(?,"
            + " 'id')::regclass";

    /** An index that only earlier versions used; it makes each insert slower. */
    private static final String OLD_INDEX = "select to_regclass(cast(? as text)) is not null";

    /** Whether there are functions, and older ones than those of this version's script. */
    private static final String OLD_FUNCTIONS =
        "select coalesce(obj_description(oid, 'pg_proc'), '') <> 'EscrowMQ intake, functions 2' from"
            + " pg_proc where oid = to_regprocedure(?)";

    @Override
    public boolean inStore() {
      return true;
    }

    @Override
    public boolean calls() {
      return true;
    }

    /**
     * A transaction keeps the name when it is prepared (XA), but for old servers and after a
     * restart: then nobody knows who it was. Nor does the lock tell anything if sessions take ids
     * in advance.
     */
    @Override
    public Optional<Set<String>> writers(Handle handle, String table) {
      Set<String> found = handle.select(WRITERS, table, table).mapTo(String.class).set();
      return found.stream().anyMatch(name -> name.startsWith(UNKNOWN))
          ? Optional.empty()
          : Optional.of(found);
    }

    @Override
    public String defect() {
      return "case when octet_length(body) > 4194304 then 'the body has more than 4194304 bytes'"
          + " when octet_length(message_keys) > 4096 then 'the keys have more than 4096 bytes'"
          + " when octet_length(tags) > 4096 then 'the tags have more than 4096 bytes'"
          + " when octet_length(ordering_key) > 1024 then 'the ordering key has more than 1024 bytes'"
          + " when octet_length(properties::text) > 24576 then 'the properties have more than 24576 bytes'"
          + " else '' end";
    }

    @Override
    public String inPart(IntakeScope scope) {
      return "abs(mod(coalesce(hashtext(ordering_key)::bigint, id), "
          + scope.parts()
          + ")) = "
          + scope.part();
    }

    @Override
    public Optional<String> missingRights(Handle handle, UnaryOperator<String> table) {
      List<String> missing = new ArrayList<>();
      for (Right right : RIGHTS) {
        String name = table.apply(right.suffix);
        if (!handle
            .select("select has_table_privilege(?, ?)", name, right.privilege)
            .mapTo(boolean.class)
            .one()) {
          missing.add("no " + right.privilege + " on " + name);
        }
      }
      return missing.isEmpty() ? Optional.empty() : Optional.of(String.join(", ", missing));
    }

    @Override
    public List<String> advice(Handle handle, UnaryOperator<String> table) {
      String intake = table.apply("");
      List<String> advice = new ArrayList<>();
      for (String role : handle.select(WIDE_RIGHTS, intake, intake).mapTo(String.class).list()) {
        advice.add(
            "The role %1$s may choose the ids of its rows, and stop the messages of other applications with them. Let an administrator run: revoke insert on %2$s from %1$s; grant insert (%3$s) on %2$s to %1$s;"
                .formatted(role, intake, MESSAGE_COLUMNS));
      }
      String function =
          intake.replaceFirst(
              "escrow_intake$", "escrowmq_send(text, bytea, text, text, jsonb, text, timestamptz)");
      if (handle.select(OLD_FUNCTIONS, function).mapTo(boolean.class).findFirst().orElse(false)) {
        advice.add(
            "Its functions are older than this server: they break prepared transactions (XA) and take messages that cannot be sent. Let an administrator run the script of ./mq intake ddl again; tables and rows stay.");
      }
      String index = table.apply("_by_tx");
      if (handle.select(OLD_INDEX, index).mapTo(boolean.class).one()) {
        advice.add(
            "Nobody needs the index %1$s any more, and it makes each insert slower. Let an administrator run: drop index %1$s;"
                .formatted(index));
      }
      return advice;
    }
  }

  /** Databases from which messages are only relayed, by one server, which looks for them. */
  record Plain() implements IntakeDialect {

    @Override
    public boolean inStore() {
      return false;
    }

    @Override
    public boolean calls() {
      return false;
    }

    @Override
    public String defect() {
      return "''";
    }

    @Override
    public String inPart(IntakeScope scope) {
      throw new IllegalArgumentException("an intake in this database cannot be divided");
    }

    @Override
    public Optional<String> missingRights(Handle handle, UnaryOperator<String> table) {
      return Optional.empty();
    }
  }
}
