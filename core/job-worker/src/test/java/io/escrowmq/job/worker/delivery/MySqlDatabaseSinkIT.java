package io.escrowmq.job.worker.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.mariadb.DevMySql;
import io.escrowmq.dev.mariadb.ReplicatedMySql;
import io.escrowmq.job.protocol.JobDestination;
import io.escrowmq.light.Received;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.TableSchema;
import java.time.Duration;
import java.util.List;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("mysql")
final class MySqlDatabaseSinkIT extends MySqlDatabaseSinkContract {
  private static DevMySql mySql;

  @BeforeAll
  static void start() {
    mySql = DevMySql.start();
  }

  @AfterAll
  static void stop() {
    mySql.close();
  }

  @Override
  String url(String name) {
    mySql.execute("create database " + name);
    return mySql.adminUrl(name);
  }

  @Test
  void followsASwitchover() {
    try (ReplicatedMySql pair = ReplicatedMySql.startMySql()) {
      String url =
          pair.url("books").replace("jdbc:mysql", "jdbc:mariadb")
              + "&allowPublicKeyRetrieval=true&sslMode=disable";
      Jdbi books = Jdbi.create(url);
      books.useHandle(it ->
          it.createScript(
                  TableSchema.DEFAULT.script(
                          DatabaseVendor.MYSQL,
                          ApplicationTable.INBOX,
                          ApplicationTable.INBOX_CHECKPOINT)
                      + "create table revenue (n int)")
              .execute());
      try (DatabaseSink sink =
          new DatabaseSink(
              job.apply("n INT", ""),
              new JobDestination.Jdbc(url, null, null),
              TimeSource.system())) {
        sink.deliver(List.of(job.message("{'n':1}")));
        pair.switchOver();
        List<Received> second = List.of(job.message("{'n':2}"));
        await()
            .atMost(Duration.ofMinutes(1))
            .ignoreExceptionsMatching(it -> it instanceof DeliveryException e && !e.isRejection())
            .untilAsserted(() -> sink.deliver(second));
        try (Handle primary = Jdbi.open(pair.primaryUrl("books"))) {
          assertThat(primary.select("select n from revenue").mapTo(Integer.class).list())
              .containsExactlyInAnyOrder(1, 2);
        }
      }
    }
  }
}
