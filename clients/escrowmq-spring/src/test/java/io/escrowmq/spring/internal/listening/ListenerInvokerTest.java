package io.escrowmq.spring.internal.listening;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.escrowmq.inbox.Inbox;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.RetryAfter;
import io.escrowmq.light.Verdict;
import io.escrowmq.light.internal.CallAbortedException;
import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.RunningCall;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.NextStep;
import io.escrowmq.spring.ReceiveError;
import io.escrowmq.spring.ReceiveErrorHandler;
import io.escrowmq.spring.ReceiveInterceptor;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.database.InboxDatabase;
import io.escrowmq.spring.internal.messages.MessageObservations;
import io.escrowmq.spring.internal.transactions.PartialCommitException;
import io.escrowmq.tables.SqlErrors;
import io.micrometer.observation.ObservationRegistry;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.MDC;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.messaging.handler.invocation.InvocableHandlerMethod;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ReflectionUtils;

/** A message whose last attempt fails has either its effect or a dead letter, never both. */
class ListenerInvokerTest {

  private final List<String> faultyCalls = new ArrayList<>();
  private SQLException nextFault;
  private final DataSource source =
      new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1") {
        @Override
        public Connection getConnection() throws SQLException {
          SQLException fault = nextFault;
          nextFault = null;
          return fault == null ? super.getConnection() : failing(super.getConnection(), fault);
        }
      };
  private final JdbcTemplate sql = new JdbcTemplate(source);
  private final FaultyManager manager = new FaultyManager(source);
  private final List<ReceiveInterceptor> interceptors = new ArrayList<>();
  private ReceiveErrorHandler errors = ReceiveError::usual;
  private Runnable inMethod = () -> {};

  /** Lets a test fail the commit, before or after the database has received it. */
  private static final class FaultyManager extends JdbcTransactionManager {
    private static final long serialVersionUID = 1L;

    private transient Consumer<Runnable> aroundCommit = Runnable::run;

    private FaultyManager(DataSource source) {
      super(source);
      setRollbackOnCommitFailure(true);
    }

    @Override
    protected void doCommit(DefaultTransactionStatus status) {
      aroundCommit.accept(() -> super.doCommit(status));
    }
  }

  @EscrowListener(topic = "transfers", group = "bank", attempts = 1)
  void credit() {
    sql.update("insert into credit values (1)");
    inMethod.run();
  }

  @BeforeEach
  void createTables() {
    sql.execute(Inbox.ddl("H2") + "create table credit (cents int)");
  }

  @AfterEach
  void dropDatabase() {
    sql.execute("set db_close_delay 0");
  }

  private static void fail() {
    throw new TransactionSystemException("the connection is lost");
  }

  private static void failAfterCommit() {
    TransactionSynchronizationManager.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            throw new IllegalStateException("the mail server is down");
          }
        });
  }

  private Connection failing(Connection real, SQLException fault) {
    return (Connection)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {Connection.class},
            (self, method, arguments) -> {
              faultyCalls.add(method.getName());
              if (method.getName().equals("prepareStatement")) {
                throw fault;
              }
              return method.invoke(real, arguments);
            });
  }

  private ListenerInvoker invoker() {
    return invoker("credit");
  }

  private ListenerInvoker invoker(String name) {
    Method credit = ReflectionUtils.findMethod(ListenerInvokerTest.class, name);
    ListenerMethod method =
        new BeanListenerMethod(new InvocableHandlerMethod(this, credit), Optional.empty());
    InboxDatabase once = new InboxDatabase(new ApplicationDatabase(source), manager);
    return new ListenerInvoker(
        new ListenerConfigReader(text -> text, ListenerDefaults.NONE)
            .of(credit.getAnnotation(EscrowListener.class), credit),
        method,
        (messages, attempt) ->
            new InboxTransactions(once).call(once.transaction(), method, "bank", messages, attempt),
        new ListenerInvoker.Collaborators(
            new MessageObservations(ObservationRegistry.NOOP), () -> null, interceptors, errors));
  }

  private void assertFailsWith(Verdict verdict, int credits) {
    ListenerInvoker invoker = invoker();
    Received message = Received.of(Outgoing.to("transfers", "1"), 1);
    Throwable thrown = catchThrowable(() -> invoker.call(List.of(message), null));

    assertThat(thrown).isNotNull();
    assertThat(invoker.onFailure(message, thrown)).hasToString(verdict.toString());
    assertThat(sql.queryForList("select * from credit")).hasSize(credits);
    assertThat(sql.queryForList("select * from escrow_inbox")).hasSize(credits);
  }

  @Test
  void aFailedCallbackAfterTheCommitCausesNoDeadLetter() {
    List<String> seen = new ArrayList<>();
    inMethod = ListenerInvokerTest::failAfterCommit;
    errors =
        error -> {
          seen.add(error.usual() + " " + error.failure().getMessage());
          return NextStep.DEAD_LETTER;
        };

    assertFailsWith(Verdict.done(), 1);
    assertThat(seen).containsExactly("DONE the mail server is down");
  }

  @Test
  void anInterceptorThatFailsAfterTheCommitCausesNoDeadLetter() {
    interceptors.add((group, messages, listener) -> {
      listener.call();
      throw new IllegalStateException("the audit log is full");
    });

    assertFailsWith(Verdict.done(), 1);
  }

  @Test
  void anInterceptorThatRollsBackItsOwnTransactionCausesADeadLetter() {
    interceptors.add((group, messages, listener) ->
        new TransactionTemplate(manager)
            .execute(status -> {
              assertThat(catchThrowable(listener::call)).isNull();
              throw new IllegalStateException("the audit log is full");
            }));

    assertFailsWith(Verdict.deadLetter(), 0);
  }

  @Test
  void aCommitWhoseResponseIsLostCausesNoDeadLetter() {
    manager.aroundCommit =
        commit -> {
          commit.run();
          fail();
        };

    assertFailsWith(Verdict.done(), 1);
  }

  /** Lets the current call time out, as its subscription would. */
  private static void timeOut() {
    RunningCall call = RunningCall.current().orElseThrow();
    call.limitTo(Duration.ZERO);
    call.abortIfOverdue(ClientClock.SYSTEM.nanos());
  }

  private void assertTimesOutWith(Verdict verdict, int credits) {
    ListenerInvoker invoker = invoker();
    Received message = Received.of(Outgoing.to("transfers", "1"), 1);

    Throwable thrown =
        new RunningCall(ClientClock.SYSTEM, Duration.ofDays(1))
            .run(() -> invoker.call(List.of(message), null));

    assertThat(thrown).isInstanceOf(CallAbortedException.class);
    assertThat(invoker.onFailure(message, thrown)).hasToString(verdict.toString());
    assertThat(sql.queryForList("select * from credit")).hasSize(credits);
  }

  @Test
  void aMethodThatReturnsAfterItsTimeoutDoesNotCommit() {
    inMethod = ListenerInvokerTest::timeOut;

    assertTimesOutWith(Verdict.deadLetter(), 0);
  }

  @Test
  void aTimeoutDuringTheCommitCausesNoDeadLetter() {
    manager.aroundCommit =
        commit -> {
          commit.run();
          timeOut();
          assertThat(RunningCall.current().orElseThrow().abortReason()).isPresent();
        };

    assertTimesOutWith(Verdict.done(), 1);
  }

  /** The abort would carry the committed attempt, and so acknowledge the next message. */
  @Test
  void theTimeoutOfAFinishedMethodDoesNotAbortTheNextMessage() {
    RunningCall shared = new RunningCall(ClientClock.SYSTEM, Duration.ofDays(1));
    inMethod = () -> shared.limitTo(Duration.ZERO);

    Throwable thrown =
        shared.run(() -> {
          invoker().call(List.of(Received.of(Outgoing.to("transfers", "1"), 1)), null);
          shared.abortIfOverdue(ClientClock.SYSTEM.nanos());
        });

    assertThat(thrown).isNull();
  }

  @Test
  void aPartialCommitHidesItsCauseFromTheClientsRetries() {
    Exception partial = new PartialCommitException(new RetryAfter(Duration.ZERO), Set.of());

    assertThat(new ListenerAttempt.Failure(new ListenerAttempt(null, null), partial)).hasNoCause();
  }

  @Test
  void anErrorHandlersRetryDoesNotHideAPartialCommit() {
    Received message = Received.of(Outgoing.to("transfers", "1"), 1);
    RuntimeException partial = new PartialCommitException(new SQLException(), Set.of(message.id()));
    inMethod =
        () -> {
          throw partial;
        };
    errors = _ -> NextStep.RETRY;
    ListenerInvoker invoker = invoker("sharingCredit");
    invoker.onFailure(message, catchThrowable(() -> invoker.call(List.of(message), null)));
    inMethod = () -> {};

    assertThat(catchThrowable(() -> invoker.call(List.of(message), null)))
        .hasMessage(partial.toString());
  }

  @Test
  void aRequesterIsNotToldThatAPartialCommitWasRolledBack() {
    assertThat(
            ListenerReplies.isRolledBack(new PartialCommitException(new SQLException(), Set.of())))
        .isFalse();
  }

  @Test
  void aCommitThatIsLostCausesADeadLetter() {
    manager.aroundCommit = commit -> fail();

    assertFailsWith(Verdict.deadLetter(), 0);
  }

  @Test
  void theErrorHandlerHasTheLogContextOfTheCall() {
    List<String> seen = new ArrayList<>();
    interceptors.add((group, messages, listener) -> {
      try (MDC.MDCCloseable trace = MDC.putCloseable("traceId", "t-1")) {
        return listener.call();
      }
    });
    inMethod = ListenerInvokerTest::fail;
    errors =
        error -> {
          seen.add(MDC.get("traceId"));
          return error.usual();
        };

    assertFailsWith(Verdict.deadLetter(), 0);
    assertThat(seen).containsExactly("t-1");
    assertThat(MDC.get("traceId")).isNull();
  }

  @Test
  void aDataSourceThatThrowsWithoutATenantIsReportedInsteadOfStoppingTheStart() {
    DataSource needsTenant =
        new DriverManagerDataSource() {
          @Override
          public Connection getConnection() {
            throw new IllegalStateException("no tenant is selected");
          }
        };

    assertThat(
            new InboxTransactions(new InboxDatabase(new ApplicationDatabase(needsTenant), manager))
                .trouble()
                .orElseThrow())
        .contains("no tenant is selected");
  }

  @Test
  void aFormerPrimaryIsEvictedAndCausesNoDeadLetter() {
    nextFault = SqlErrors.readOnly();

    assertFailsWith(Verdict.postpone(Duration.ofSeconds(5)), 0);
    assertThat(faultyCalls).containsSubsequence("rollback", "abort", "close");
  }

  @Test
  void anUnknownErrorOfTheInboxCausesNoDeadLetter() {
    nextFault = new SQLException("the disk is full", "HY000", 1105);

    assertFailsWith(Verdict.postpone(Duration.ofSeconds(5)), 0);
    assertThat(faultyCalls).doesNotContain("abort");
  }

  @Test
  void invalidDataAndSqlErrorsOfTheMethodCauseADeadLetter() {
    nextFault = new SQLException("invalid byte sequence", "22021");
    assertFailsWith(Verdict.deadLetter(), 0);

    inMethod = () -> sql.execute("delete from absent");
    assertFailsWith(Verdict.deadLetter(), 0);
  }

  @EscrowListener(topic = "transfers", group = "bank", shareTransaction = true)
  void sharingCredit() {
    credit();
  }

  @Test
  void aRetryAfterDoesNotDelayTheOtherMessagesOfASharedTransaction() {
    inMethod =
        () -> {
          throw new RetryAfter(Duration.ofHours(1));
        };
    List<Received> messages =
        Stream.generate(() -> Received.of(Outgoing.to("transfers", "1"), 1)).limit(2).toList();

    assertThat(catchThrowable(() -> invoker("sharingCredit").call(messages, null)))
        .isInstanceOf(IllegalStateException.class)
        .hasNoCause();
  }

  @ParameterizedTest
  @CsvSource({"read committed, 2", "repeatable read, 4", "serializable, 4"})
  void callsShareNoSnapshot(String isolation, int transactions) throws Exception {
    DriverManagerDataSource database = (DriverManagerDataSource) source;
    database.setUrl(
        database.getUrl()
            + ";INIT=set session characteristics as transaction isolation level "
            + isolation);
    List<Object> connections = new ArrayList<>();
    inMethod = () -> connections.add(TransactionSynchronizationManager.getResource(source));

    invoker("sharingCredit")
        .call(
            Stream.generate(() -> Received.of(Outgoing.to("transfers", "1"), 1)).limit(4).toList(),
            null);

    assertThat(connections).hasSize(4);
    assertThat(connections.stream().distinct()).hasSize(transactions);
  }
}
