package io.escrowmq.storage.jdbc.database;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PrimaryConnectorTest {

  @Test
  void aReadOnlyReplicaDoesNotHideTheFailureOfThePrimary() {
    SQLException reported =
        PrimaryConnector.mostSpecific(
            List.of(
                new SQLException("Too many connections", "08004"),
                new SQLException("the host is read-only", "08001")));

    assertThat(SqlFailure.firstLine(reported))
        .isEqualTo("Too many connections; next host: the host is read-only");
    assertThat(SqlFailure.of(reported)).isEqualTo(SqlFailure.LOST);
  }
}
