package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A store whose tables were created in a database with {@code IGNORECASE}. */
final class H2LetterCaseTest {

  private static final QueueId UPPER = new QueueId("Pay", 0);
  private static final QueueId LOWER = new QueueId("pay", 0);

  @Test
  void topicsThatDifferInLetterCaseHaveTheirOwnQueues(@TempDir Path directory) throws SQLException {
    try (H2Store store = new H2Store(directory)) {
      try (Storage storage = store.open()) {
        H2Store.append(storage, UPPER, 1);
      }
      store.execute("set ignorecase true");
      store.execute("alter table mq_queue alter topic set data type varchar(255)");
      assertThat(store.number("select count(*) from mq_queue where topic = 'PAY'")).isOne();

      try (Storage storage = store.open()) {
        H2Store.append(storage, LOWER, 2);
      }

      try (Storage storage = store.open()) {
        assertThat(storage.log().bounds(UPPER).size()).isEqualTo(1);
        assertThat(storage.log().bounds(LOWER).size()).isEqualTo(2);
      }
      assertThat(store.number("select count(*) where cast('a' as varchar) = 'A'"))
          .as("the database keeps its setting")
          .isOne();
    }
  }
}
