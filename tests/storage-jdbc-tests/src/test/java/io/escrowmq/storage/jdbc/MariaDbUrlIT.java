package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.dev.mariadb.DevMariaDb;
import io.escrowmq.storage.jdbc.database.ConnectionFactory;
import io.escrowmq.storage.jdbc.database.JdbcOptions;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A {@code jdbc:mysql:} URL that names a MariaDB. */
@Tag("mariadb")
final class MariaDbUrlIT {

  @Test
  void theUrlWorksLikeAMariaDbUrlUnlessItRequiresMoreProtection() throws SQLException {
    try (DevMariaDb database = DevMariaDb.start("--skip-ssl")) {
      String admin = database.url("mq");
      try (Handle handle = Jdbi.open(admin)) {
        handle.execute("grant all on mq.* to app@'127.0.0.1' identified by 'a%26b'");
      }
      String plain = admin.replace("&sslMode=disable", "");
      assertThat(currentUser(plain)).startsWith("root@");
      for (String tls : List.of("&sslmode=verify-full", "&useSsl=true")) {
        assertThatThrownBy(() -> currentUser(plain + tls)).hasMessageContaining("ssl not enabled");
      }
      String url =
          admin.replace("jdbc:mariadb:", "jdbc:mysql:").replaceFirst("[?].*", "")
              + "?maxReconnects=3&characterEncoding=gbk&user=app&password=a%26b";
      assertThat(currentUser(url)).startsWith("app@");
      assertThatThrownBy(() -> currentUser(url + "c")).hasMessageContaining("Access denied");
      assertThatThrownBy(() -> currentUser(url + "&requireSSL=true"))
          .hasMessageContaining("ssl not enabled");
    }
  }

  private static String currentUser(String url) throws SQLException {
    try (Handle handle = new ConnectionFactory(JdbcOptions.of(Map.of("url", url))).open("test")) {
      return handle.select("select current_user()").mapTo(String.class).one();
    }
  }
}
