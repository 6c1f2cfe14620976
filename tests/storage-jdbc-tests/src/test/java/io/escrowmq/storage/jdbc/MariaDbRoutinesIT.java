package io.escrowmq.storage.jdbc;

import io.escrowmq.tables.SqlRoutinesContract;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/** The SQL routines on MariaDB, in a database whose character set is not Unicode. */
@Tag("mariadb")
class MariaDbRoutinesIT extends SqlRoutinesContract {
  @Override
  protected String newSchema(Path name) {
    String url = MariaDbServer.urlFor(name);
    MariaDbServer.execute(url, "alter database character set latin1");
    return url;
  }
}
