package io.escrowmq.tables.internal;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The way in which a connection reaches its database server. Names and rows do not identify a
 * tenant's table, because a clone has them too. Two connections are known to reach one server only
 * if they have the same {@link #route} or the same instance.
 *
 * @param url the URL, whose parameters may select a schema
 * @param server the address in the URL, without credentials
 * @param instance identifies the running server; may change with a restart
 */
public record DatabaseLogin(String url, String server, String user, String instance) {
  /** The options with which drivers and cloud connectors select a server, in place of the host. */
  private static final Pattern ADDRESS_OPTION =
      Pattern.compile(
          "[?&;]((?:pg)?(?:host|port)|cloudSqlInstance|alloydbInstanceName|socketFactoryArg|unixSocketPath|localSocket|junixsocket\\.file|tns_admin)=[^&;]*",
          Pattern.CASE_INSENSITIVE);

  private static final Map<Connection, DatabaseLogin> KNOWN =
      Collections.synchronizedMap(new WeakHashMap<>());

  /** Like {@link #read}, but only once for each physical connection. */
  public static DatabaseLogin of(Connection connection) throws SQLException {
    // Spring's proxies unwrap to themselves, but return the metadata of their target.
    Connection physical = connection.getMetaData().getConnection().unwrap(Connection.class);
    DatabaseLogin login = KNOWN.get(physical);
    if (login == null) {
      login = read(connection);
      KNOWN.put(physical, login);
    }
    return login;
  }

  public static DatabaseLogin read(Connection connection) throws SQLException {
    DatabaseMetaData driver = connection.getMetaData();
    String url = String.valueOf(driver.getURL());
    String user = String.valueOf(driver.getUserName());
    if (driver.getDriverName().startsWith("MySQL")) {
      user = user.replaceFirst("@[^@]*$", ""); // the client's host
    }
    Sql sql = Sql.on(connection);
    String instance =
        switch (Dialect.of(connection)) {
          case POSTGRESQL ->
              sql.texts("select extract(epoch from pg_postmaster_start_time())::text").get(0);
          // A UUID ends with the host's hardware address.
          case MYSQL ->
              sql.texts("select concat_ws(' ', @@hostname, @@port, right(uuid(), 12))").get(0);
          case H2, ORACLE, SQL_SERVER, OTHER -> serverOf(url);
        };
    return new DatabaseLogin(url, serverOf(url), user, instance);
  }

  private static String serverOf(String url) {
    String base = url.replaceFirst("[?;].*", "");
    return base.substring(base.lastIndexOf('@') + 1)
        + ADDRESS_OPTION
            .matcher(url)
            .results()
            .map(it -> " " + it.group().substring(1))
            .collect(Collectors.joining());
  }

  /** Returns the address and the user, by either of which a proxy may select the server. */
  public String route() {
    return server + " " + user;
  }

  /** Omits the URL, which may contain a password. */
  @Override
  public String toString() {
    return route();
  }
}
