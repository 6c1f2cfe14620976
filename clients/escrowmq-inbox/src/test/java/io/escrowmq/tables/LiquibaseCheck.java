package io.escrowmq.tables;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import javax.sql.DataSource;
import liquibase.Liquibase;
import liquibase.database.jvm.JdbcConnection;
import liquibase.resource.ClassLoaderResourceAccessor;
import liquibase.resource.DirectoryResourceAccessor;
import liquibase.resource.ResourceAccessor;

/** Runs the change log with Liquibase, included from an application's change log. */
public final class LiquibaseCheck {
  private LiquibaseCheck() {}

  public static void assertCreatesAllTables(DataSource source) throws Exception {
    assertCreatesAllTables(
        source, "db/changelog/db.changelog-master.yaml", new ClassLoaderResourceAccessor());
  }

  /** Runs the change log that {@code mq ddl --format liquibase} prints. */
  public static void assertPrintedLogCreatesAllTables(
      DataSource source, DatabaseVendor vendor, Path folder) throws Exception {
    Files.writeString(
        folder.resolve("escrowmq.sql"),
        TableSchema.DEFAULT.liquibaseScript(vendor, ApplicationTable.values()));
    assertCreatesAllTables(source, "escrowmq.sql", new DirectoryResourceAccessor(folder));
  }

  private static void assertCreatesAllTables(
      DataSource source, String changeLog, ResourceAccessor files) throws Exception {
    System.setProperty("liquibase.analytics.enabled", "false");
    for (int run = 0; run < 2; run++) {
      try (Liquibase liquibase =
          new Liquibase(changeLog, files, new JdbcConnection(source.getConnection()))) {
        liquibase.update();
      }
    }
    try (Connection connection = source.getConnection();
        Statement statement = connection.createStatement()) {
      for (ApplicationTable table : ApplicationTable.values()) {
        assertThat(statement.execute("select * from " + table.tableName())).isTrue();
      }
    }
  }
}
