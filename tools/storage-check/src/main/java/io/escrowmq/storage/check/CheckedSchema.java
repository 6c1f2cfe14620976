package io.escrowmq.storage.check;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The schema in which the storage check runs, as given in the JDBC URL. On MariaDB, this is the
 * URL's database.
 */
record CheckedSchema(CheckSqlSession database, String name) {

  private static final int MAX_NAMED = 5;

  /**
   * Lists a schema's relations from pg_catalog, because information_schema hides the tables of
   * other owners. Indexes are omitted because they belong to tables.
   */
  private static final String POSTGRESQL_TABLES =
      "select c.relname from pg_catalog.pg_class c join pg_catalog.pg_namespace n on n.oid ="
          + " c.relnamespace where n.nspname = ? and c.relkind not in ('i', 'I')";

  private static final String POSTGRESQL_ROUTINES =
      "select p.proname from pg_catalog.pg_proc p join pg_catalog.pg_namespace n on n.oid ="
          + " p.pronamespace where n.nspname = ?";
  private static final String MARIADB_TABLES =
      "select table_name from information_schema.tables where table_schema = ?";
  private static final String MARIADB_ROUTINES =
      "select routine_name from information_schema.routines where routine_schema = ?";

  /**
   * Returns the schema that the connection uses by default.
   *
   * @throws CliException if that is not the schema of the URL
   */
  static CheckedSchema find(CheckSqlSession session) {
    CheckTarget target = session.target();
    String query = target.isMariaDb() ? "select database()" : "select current_schema()";
    Optional<String> current =
        session.run(
            "name its schema", handle -> handle.select(query).mapTo(String.class).findFirst());
    if (target.isMariaDb()) {
      return new CheckedSchema(
          session,
          current.orElseThrow(() ->
              CliException.usage(
                  "the URL names no database",
                  "Name an empty one, as in jdbc:mysql://db:3306/mq_check.")));
    }
    String typed = target.schema().strip();
    String name =
        typed.matches("\".+\"")
            ? typed.substring(1, typed.length() - 1)
            : typed.toLowerCase(Locale.ROOT);
    if (current.isEmpty()) {
      throw unusable(session, name);
    }
    if (!current.get().equals(name)) {
      throw new CliException(
          ExitCode.CONFLICT,
          "the URL names the schema " + name + ", but its sessions are in " + current.get(),
          "Remove any other setting of search_path, for example in a parameter of the URL"
              + " or in a connection pooler.");
    }
    return new CheckedSchema(session, name);
  }

  private static CliException unusable(CheckSqlSession session, String name) {
    String query = "select count(*) > 0 from pg_catalog.pg_namespace where nspname = ?";
    return session.run(
            "list its schemas", handle -> handle.select(query, name).mapTo(boolean.class).one())
        ? new CliException(
            ExitCode.NO_PERMISSION,
            "the user may not use the schema " + name,
            "Make the user its owner: alter schema " + name + " owner to USER;")
        : new CliException(
            ExitCode.NOT_FOUND,
            "the schema " + name + " does not exist",
            "Create it: create schema " + name + " authorization USER;");
  }

  /** Returns the schema's tables, views and sequences. */
  SortedSet<String> tables() {
    return names(database.target().isMariaDb() ? MARIADB_TABLES : POSTGRESQL_TABLES);
  }

  /** Returns the schema's tables, views, sequences and functions. */
  SortedSet<String> everything() {
    SortedSet<String> all = tables();
    all.addAll(names(database.target().isMariaDb() ? MARIADB_ROUTINES : POSTGRESQL_ROUTINES));
    return all;
  }

  private SortedSet<String> names(String query) {
    List<String> names =
        database.run(
            "list what is in " + this,
            handle -> handle.select(query, name).mapTo(String.class).list());
    return new TreeSet<>(names);
  }

  /** Returns the first few names, and the number of the remaining ones. */
  static String abbreviated(Collection<String> names) {
    String first = names.stream().limit(MAX_NAMED).collect(Collectors.joining(", "));
    return names.size() > MAX_NAMED
        ? first + " and " + (names.size() - MAX_NAMED) + " more"
        : first;
  }

  @Override
  public String toString() {
    return (database.target().isMariaDb() ? "the database " : "the schema ") + name;
  }
}
