package io.escrowmq.storage.jdbc.cost;

import io.escrowmq.dev.mariadb.DevMySql;
import org.junit.jupiter.api.Tag;

/** Bounds the rows that each statement examines on MySQL. */
@Tag("mysql")
final class MySqlStatementCostIT extends StatementCostContract {
  @Override
  MeteredDatabase startDatabase() {
    DevMySql server = DevMySql.start(MeteredMySql.OPTIONS.toArray(String[]::new));
    server.execute("create database cost");
    return new MeteredMySql("mysql", server.adminUrl("cost"), server::close);
  }
}
