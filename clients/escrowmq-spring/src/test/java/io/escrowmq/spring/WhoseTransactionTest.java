package io.escrowmq.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.sending.CommitPath;
import io.escrowmq.spring.internal.sending.PlainSender;
import io.escrowmq.spring.internal.transactions.WatchedTransactions;
import io.escrowmq.spring.setup.EscrowBeans;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.messaging.converter.ByteArrayMessageConverter;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Tests which transaction a message joins, and how late the message can still join it. Needs no
 * server.
 */
class WhoseTransactionTest {

  private static final byte[] BODY = {1};

  private final DataSource first = database("first", false);
  private final DataSource second = database("second", false);
  private final TransactionTemplate inFirst = transaction(first);
  private final TransactionTemplate inSecond = transaction(second);

  /** A commit path that records the messages that join a transaction of the database. */
  private record Recording(ApplicationDatabase database, List<String> events)
      implements CommitPath, CommitPath.Participant {
    @Override
    public Participant join() {
      return this;
    }

    @Override
    public void add(MessageDraft message) {
      assertThat(belongs(database)).isTrue();
      events.add("written");
    }

    @Override
    public void prepare() {
      events.add("held");
    }

    @Override
    public void complete(boolean commitReturned) {
      events.add(commitReturned ? "committed" : "rolled back");
    }
  }

  /**
   * Returns a database whose connections have auto-commit on, or off as is usual with Hibernate.
   */
  private static DataSource database(String name, boolean autoCommit) {
    JdbcDataSource source = new JdbcDataSource();
    source.setUrl("jdbc:h2:mem:whose-" + name + ";DB_CLOSE_DELAY=-1");
    return new DelegatingDataSource(source) {
      @Override
      public Connection getConnection() throws SQLException {
        Connection connection = super.getConnection();
        connection.setAutoCommit(autoCommit);
        return connection;
      }
    };
  }

  private static TransactionTemplate transaction(DataSource source) {
    JdbcTransactionManager manager = new JdbcTransactionManager(source);
    new WatchedTransactions().postProcessBeforeInitialization(manager, "manager");
    return new TransactionTemplate(manager);
  }

  private static EscrowTemplate template(CommitPath path) {
    PlainSender nobody = new PlainSender(Drafts.unconnected());
    return EscrowBeans.template(
        Drafts.outbox(nobody, path, Drafts.settings("shop")), new ByteArrayMessageConverter());
  }

  private static void use(DataSource source) {
    new JdbcTemplate(source).queryForObject("select 1", Integer.class);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aTransactionOfAnotherDatabaseIsNeverTakenForItsOwn(boolean autoCommit) {
    DataSource own = database("own", autoCommit);
    ApplicationDatabase database = new ApplicationDatabase(own);

    inSecond.executeWithoutResult(status -> assertForeign(database));
    inSecond.executeWithoutResult(status -> {
      use(own);
      assertForeign(database);
    });
    // The outer transaction goes on, but what is sent now belongs to the inner one.
    transaction(own)
        .executeWithoutResult(outer -> {
          assertThat(belongs(database)).isTrue();
          inSecond.executeWithoutResult(inner -> assertForeign(database));
          assertThat(belongs(database)).isTrue();
        });
  }

  @Test
  void itsOwnTransactionIsKnownThroughProxiesAndAfterASuspension() {
    DataSource proxy = new TransactionAwareDataSourceProxy(first);
    TransactionTemplate inner = transaction(first);
    inner.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);

    inFirst.executeWithoutResult(status -> {
      assertThat(belongs(new ApplicationDatabase(proxy))).isTrue();
      inner.executeWithoutResult(
          another -> assertThat(belongs(new ApplicationDatabase(first))).isTrue());
      assertThat(belongs(new ApplicationDatabase(first))).isTrue();
    });
  }

  @Test
  void whatIsSentWhileTheTransactionCommitsBelongsToIt() {
    for (boolean before : List.of(true, false)) {
      Recording path = new Recording(new ApplicationDatabase(first), new ArrayList<>());
      EscrowTemplate messages = template(path);
      inFirst.executeWithoutResult(status ->
          TransactionSynchronizationManager.registerSynchronization(
              new TransactionSynchronization() {
                @Override
                public void beforeCommit(boolean readOnly) {
                  if (before) {
                    messages.send("events", BODY);
                  }
                }

                @Override
                public void beforeCompletion() {
                  if (!before) {
                    messages.send("events", BODY);
                  }
                }
              }));

      assertThat(path.events()).containsExactly("written", "held", "committed");
    }
  }

  @Test
  void aTransactionWhoseLateMessageCannotBeHeldRollsBack() {
    JdbcTemplate sql = new JdbcTemplate(first);
    inFirst.executeWithoutResult(status -> sql.execute("create table payment (id int)"));
    EscrowTemplate messages =
        template(() ->
            new CommitPath.Participant() {
              @Override
              public void add(MessageDraft message) {}

              @Override
              public void prepare() {
                throw new SendFailedException("the server is away", new IllegalStateException());
              }
            });

    assertThatThrownBy(() ->
            inFirst.executeWithoutResult(status -> {
              sql.update("insert into payment values (1)");
              TransactionSynchronizationManager.registerSynchronization(
                  new TransactionSynchronization() {
                    @Override
                    public void beforeCommit(boolean readOnly) {
                      messages.send("payments", BODY);
                    }
                  });
            }))
        .isInstanceOf(SendFailedException.class);
    assertThat(sql.queryForObject("select count(*) from payment", Integer.class)).isZero();
  }

  private static void assertForeign(ApplicationDatabase database) {
    assertThatThrownBy(() -> belongs(database))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("another DataSource")
        .hasMessageContaining("@Primary");
  }

  private static boolean belongs(ApplicationDatabase database) {
    try {
      return database.access().inTransaction(connection -> !connection.getAutoCommit());
    } catch (SQLException e) {
      throw new AssertionError(e);
    }
  }
}
