package io.escrowmq.storage.jdbc.database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.storage.StorageException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PoolerCheckTest {

  @Test
  void aPoolerThatKeepsSessionsIsAccepted() {
    assertThatCode(() -> PoolerCheck.requireSessions(() -> 1, () -> 2)).doesNotThrowAnyException();
  }

  /** A pool that gives each transaction its next session in turn. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 20})
  void aPoolerThatSharesSessionsIsRefused(int poolSize) {
    AtomicInteger transactions = new AtomicInteger();
    PoolerCheck.SessionQuery pool = () -> transactions.getAndIncrement() % poolSize;

    assertThatThrownBy(() -> PoolerCheck.requireSessions(pool, pool))
        .isInstanceOfSatisfying(
            StorageException.Unavailable.class,
            e -> assertThat(e.remedy()).contains("pool_mode = session"));
  }

  @Test
  void theSchemaIsNotSentAsAStartupParameter() {
    JdbcUrl url = JdbcUrl.of("jdbc:postgresql://db/bank?currentSchema=mq&user=mq");

    assertThat(new PostgresDriver().parameters(url)).containsOnlyKeys("user", "sslmode");
  }
}
