package io.escrowmq.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.spring.internal.database.ApplicationDatabase;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** Applications that create their tables themselves. */
class CreatedTablesTest {

  @Test
  void twoInstancesThatStartAtOnceBothStart() throws SQLException {
    JdbcDataSource source = new JdbcDataSource();
    source.setUrl("jdbc:h2:mem:created;DB_CLOSE_DELAY=-1");
    AtomicBoolean looked = new AtomicBoolean();
    // The other one creates them right after this one has seen that there are none.
    DelegatingDataSource slow =
        new DelegatingDataSource(source) {
          @Override
          public Connection getConnection() throws SQLException {
            if (looked.getAndSet(true)) {
              new ApplicationDatabase(source).createTables();
            }
            return super.getConnection();
          }
        };

    new ApplicationDatabase(slow).createTables();

    assertThat(new ApplicationDatabase(source).access().hasTable("escrow_tx")).isTrue();
    assertThat(new ApplicationDatabase(source).access().hasTable("escrow_inbox")).isTrue();
  }
}
