package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.saga.Saga;
import io.escrowmq.saga.SagaEnd;
import io.escrowmq.saga.StepRefused;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.spring.Sagas;
import io.escrowmq.spring.TestServer;
import jakarta.transaction.RollbackException;
import jakarta.transaction.Status;
import jakarta.transaction.Synchronization;
import jakarta.transaction.SystemException;
import jakarta.transaction.TransactionManager;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import javax.sql.DataSource;
import javax.sql.XAConnection;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.jta.JtaTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Under a Jakarta transaction manager, a start and a step commit with the branch of their database.
 */
@ExtendWith(TestServer.class)
class JtaIT {
  private static final Saga<String> NOTE =
      Saga.of("jta", String.class).step("jta-note", text -> text);

  private static TransactionManager manager;

  @BeforeAll
  static void start(@TempDir Path directory) {
    System.setProperty("ObjectStoreEnvironmentBean.objectStoreDir", directory.toString());
    System.setProperty("CoordinatorEnvironmentBean.transactionStatusManagerEnable", "false");
    manager = com.arjuna.ats.jta.TransactionManager.transactionManager();
  }

  /**
   * Acts like an XA connection pool: a connection joins the global transaction, and stays open
   * until that transaction ends.
   */
  private static DataSource joining(String name) {
    JdbcDataSource source = new JdbcDataSource();
    source.setUrl("jdbc:h2:mem:jta-" + name + ";DB_CLOSE_DELAY=-1");
    new JdbcTemplate(source).execute("create table note (text varchar(20))");
    return new DelegatingDataSource(source) {
      @Override
      public Connection getConnection() throws SQLException {
        try {
          if (manager.getStatus() != Status.STATUS_ACTIVE) {
            return source.getConnection();
          }
          XAConnection branch = source.getXAConnection();
          Connection connection = branch.getConnection();
          manager.getTransaction().enlistResource(branch.getXAResource());
          return new SingleConnectionDataSource(connection, true).getConnection();
        } catch (SystemException | RollbackException e) {
          throw new SQLException(e);
        }
      }
    };
  }

  /** Runs an action where a JPA provider would flush. */
  private static void duringCommit(Runnable action) {
    Synchronization callback =
        new Synchronization() {
          @Override
          public void beforeCompletion() {
            action.run();
          }

          @Override
          public void afterCompletion(int status) {}
        };
    try {
      manager.getTransaction().registerSynchronization(callback);
    } catch (SystemException | RollbackException e) {
      throw new AssertionError(e);
    }
  }

  static class Notes {
    private final JdbcTemplate own;
    private final JdbcTemplate other = new JdbcTemplate(joining("other"));
    private final Map<String, Boolean> ends = new ConcurrentHashMap<>();

    Notes(DataSource source) {
      this.own = new JdbcTemplate(source);
    }

    void write(String text) {
      own.update("insert into note values (?)", text);
      other.update("insert into note values (?)", text);
    }

    @SagaStep(value = "jta-note", undo = SagaStep.Undoing.NOTHING)
    void note(String text) {
      write("step " + text);
      if (text.equals("refused")) {
        throw new StepRefused("no");
      }
    }

    @EscrowListener(topic = "jta-ended", group = "jta-ends")
    void ended(SagaEnd end) {
      ends.put(end.key(), end.complete());
    }
  }

  @Test
  void twoDatabasesAndASagaCommitTogether(TestServer.Running server) {
    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
        .withPropertyValues(
            "escrowmq.client.servers=" + server.address(), "escrowmq.client.group=jta")
        .withBean(DataSource.class, () -> joining("own"))
        .withBean(JtaTransactionManager.class, () -> new JtaTransactionManager(manager))
        .withUserConfiguration(Notes.class)
        .run(context -> {
          Notes notes = context.getBean(Notes.class);
          TransactionTemplate global =
              new TransactionTemplate(context.getBean(JtaTransactionManager.class));
          for (String text : List.of("dropped", "kept", "refused")) {
            global.executeWithoutResult(status -> {
              notes.write(text);
              context.getBean(Sagas.class).start(NOTE, text, text);
              if (text.equals("dropped")) {
                status.setRollbackOnly();
              }
            });
          }

          assertThatThrownBy(() ->
                  global.executeWithoutResult(status -> {
                    notes.write("vetoed");
                    duringCommit(() ->
                        assertThatThrownBy(() -> context.getBean(Sagas.class).start(NOTE, "", "")));
                  }))
              .isInstanceOf(UnexpectedRollbackException.class);

          await().atMost(Duration.ofMinutes(1)).until(() -> notes.ends.size() >= 2);
          assertThat(notes.ends).isEqualTo(Map.of("kept", true, "refused", false));
          for (JdbcTemplate database : List.of(notes.own, notes.other)) {
            assertThat(database.queryForList("select text from note", String.class))
                .containsExactlyInAnyOrder("kept", "refused", "step kept");
          }
        });
  }
}
