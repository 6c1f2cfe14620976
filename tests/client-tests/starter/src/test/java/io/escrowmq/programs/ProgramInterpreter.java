package io.escrowmq.programs;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.FailingSend;
import io.escrowmq.spring.Outbox;
import jakarta.persistence.EntityManager;
import java.sql.Connection;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import javax.sql.DataSource;
import org.apache.ibatis.annotations.Update;
import org.apache.ibatis.mapping.Environment;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.ExecutorType;
import org.apache.ibatis.session.defaults.DefaultSqlSessionFactory;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.mybatis.spring.SqlSessionTemplate;
import org.mybatis.spring.transaction.SpringManagedTransactionFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Runs programs on one thread. Each transaction and savepoint catches the errors of its body, and
 * the enclosing code continues.
 *
 * <p>A transaction locks one shared and one private ledger of its own nesting depth, so programs
 * contend for locks. Only a send before its lock can deadlock, if it cannot wait for the commit.
 */
final class ProgramInterpreter {

  /** The text of a notice is this prefix and the id of its booking. */
  static final String NOTICE = "notice of ";

  static final int TENANTS = 2;
  static final int WORKERS = 4;

  /** Each depth has one ledger for each worker, and a shared one. */
  static final int LEDGERS = Program.MAX_DEPTH * (WORKERS + 1);

  private static final Logger log = LoggerFactory.getLogger(ProgramInterpreter.class);

  private final TenantApplication application;
  private final Set<String> notices;
  private final String topic;
  private final int worker;
  private final DatabaseFaults faults;
  private final EscrowTemplate messages;
  private final JdbcTemplate sql;
  private final DSLContext jooq;
  private final AnyStatement myBatis;
  private final PlatformTransactionManager manager;
  private final Optional<EntityManager> entities;
  private final List<String> sent = new ArrayList<>();

  private String name = "";
  private int savepoints;
  private int updates;

  interface AnyStatement {
    @Update("${statement}")
    void update(Map<String, Object> parameters);
  }

  /** The transaction in which a statement runs. */
  private record Scope(int depth, TransactionStatus status) {}

  /** Creates an interpreter that adds a booking's id to the set when it publishes a notice. */
  ProgramInterpreter(TenantApplication application, String topic, int worker, Set<String> notices) {
    this.application = application;
    this.notices = notices;
    this.topic = topic;
    this.worker = worker;
    this.faults = application.faults();
    this.messages = application.bean(EscrowTemplate.class);
    this.sql = new JdbcTemplate(application.bean(DataSource.class));
    DataSource source = application.bean(DataSource.class);
    this.jooq = DSL.using(new TransactionAwareDataSourceProxy(source), SQLDialect.DEFAULT);
    Configuration mappers =
        new Configuration(
            new Environment("programs", new SpringManagedTransactionFactory(), source));
    mappers.addMapper(AnyStatement.class);
    this.myBatis =
        new SqlSessionTemplate(new DefaultSqlSessionFactory(mappers), ExecutorType.SIMPLE, null)
            .getMapper(AnyStatement.class);
    this.manager = application.bean(PlatformTransactionManager.class);
    this.entities =
        manager instanceof JpaTransactionManager jpa
            ? Optional.of(
                SharedEntityManagerCreator.createSharedEntityManager(jpa.getEntityManagerFactory()))
            : Optional.empty();
  }

  /** Runs a program, and returns the ids of the bookings that it has attempted. */
  List<String> run(String programName, Program program) {
    faults.registerProgramThread();
    name = programName;
    sent.clear();
    faults.sockets().cancelBreaks();
    newTransaction(program, 0);
    return List.copyOf(sent);
  }

  /** Runs statements in the transaction of a listener, and lets their failure propagate. */
  void runInListener(String programName, List<Program> statements) {
    name = programName;
    faults.sockets().cancelBreaks();
    new TransactionTemplate(manager)
        .executeWithoutResult(
            status -> statements.forEach(it -> execute(it, new Scope(0, status))));
  }

  private void execute(Program statement, Scope scope) {
    switch (statement.kind()) {
      case BOOK -> book(statement.choice(), scope);
      case BOOK_WITH_FAILED_SEND -> bookWithFailedSend(statement.choice(), scope);
      case BOOK_AROUND_DEADLOCK -> bookAroundDeadlock(statement.choice(), scope);
      case BOOK_WITH_NOTICE -> bookWithNotice(statement.choice(), scope);
      case THROW -> fail();
      case SET_ROLLBACK_ONLY -> scope.status().setRollbackOnly();
      case CAUGHT_SQL_ERROR -> catchSqlError();
      case SILENT_ROLLBACK -> rollBack(Optional.empty());
      case LOSE_COMMIT_REQUEST -> breakAtCommit(false);
      case LOSE_COMMIT_ANSWER -> breakAtCommit(true);
      case JOINED -> transaction(Propagation.REQUIRED, statement, scope.depth(), false);
      case NESTED -> nested(statement, scope, false);
      case NESTED_ROLLED_BACK -> nested(statement, scope, true);
      case JDBC_SAVEPOINT -> savepoint(statement, scope, false);
      case JDBC_SAVEPOINT_ROLLED_BACK -> savepoint(statement, scope, true);
      case NEW_TRANSACTION -> newTransaction(statement, scope.depth() + 1);
      case BEFORE_COMMIT, BEFORE_COMPLETION, AFTER_COMMIT, THROW_AFTER_COMMIT, AFTER_COMPLETION ->
          TransactionSynchronizationManager.registerSynchronization(new Callback(statement, scope));
    }
  }

  private void executeBody(Program statement, Scope scope) {
    statement.body().forEach(it -> execute(it, scope));
  }

  private Booking book(int choice, Scope scope) {
    Booking booking = newBooking(choice, scope);
    List<Runnable> steps = new ArrayList<>(List.of(() -> lock(booking), () -> write(booking)));
    steps.add(choice % 7 == 0 ? 0 : 1 + choice % 2, () -> send(booking));
    steps.forEach(Runnable::run);
    return booking;
  }

  private void bookWithFailedSend(int choice, Scope scope) {
    FailingSend stage = List.of(FailingSend.values()).get(choice % FailingSend.values().length);
    Runnable send =
        () -> assertThatThrownBy(() -> stage.call(application.bean(Outbox.class), topic));
    Booking booking = lock(newBooking(choice, scope));
    if (entities.isPresent() && choice % 2 == 0) {
      booking.onFlush = send;
    } else {
      send.run();
    }
    write(booking);
  }

  private void bookAroundDeadlock(int choice, Scope scope) {
    Booking booking = lock(newBooking(choice, scope));
    List<Runnable> halves = List.of(() -> send(booking), () -> write(booking));
    halves.get(choice % 2).run();
    if (onConnection(it -> it.getMetaData().getURL()).contains("postgresql")) {
      catchSqlError();
    } else {
      rollBack(Optional.empty());
    }
    halves.get(1 - choice % 2).run();
  }

  private void catchSqlError() {
    catching(() -> sql.update("insert into ledger values (null, 0)"));
  }

  private void bookWithNotice(int choice, Scope scope) {
    Booking booking = book(choice, scope);
    application.publish(new TenantApplication.Notice(topic, booking.account, NOTICE + booking.id));
    notices.add(booking.id);
  }

  private Booking newBooking(int choice, Scope scope) {
    String id = name + "/" + sent.size();
    sent.add(id);
    int ledger = scope.depth() * (WORKERS + 1) + (choice % 8 < 6 ? WORKERS : worker);
    Booking booking =
        new Booking(id, TenantApplication.TENANT.get() + "-" + ledger + "-" + choice % 2);
    booking.ledger = ledger;
    return booking;
  }

  private Booking lock(Booking booking) {
    update("update ledger set version = version + 1 where id = ?", booking.ledger);
    booking.version =
        sql.queryForObject(
            "select version from ledger where id = ?", Integer.class, booking.ledger);
    return booking;
  }

  /** Takes turns among JDBC, jOOQ and MyBatis. */
  private void update(String statement, Object... values) {
    switch (updates++ % 3) {
      case 0 -> sql.update(statement, values);
      case 1 -> jooq.execute(statement, values);
      default -> {
        Map<String, Object> parameters = new HashMap<>();
        String text = statement;
        for (int i = 0; i < values.length; i++) {
          String type = values[i] instanceof String ? "VARCHAR" : "INTEGER";
          text = text.replaceFirst("\\?", "#{p" + i + ",jdbcType=" + type + "}");
          parameters.put("p" + i, values[i]);
        }
        parameters.put("statement", text);
        myBatis.update(parameters);
      }
    }
  }

  private void send(Booking booking) {
    messages.to(topic).orderingKey(booking.account).send(booking.id);
  }

  private void write(Booking row) {
    entities.ifPresentOrElse(
        it -> it.persist(row),
        () -> update("insert into booking values (?, ?, ?)", row.id, row.account, row.version));
  }

  private void newTransaction(Program statement, int depth) {
    Integer outer = TenantApplication.TENANT.get();
    TenantApplication.TENANT.set(statement.choice() % application.settings().tenantUrls().size());
    transaction(Propagation.REQUIRES_NEW, statement, depth, false);
    TenantApplication.TENANT.set(outer);
  }

  private void transaction(Propagation propagation, Program statement, int depth, boolean fails) {
    TransactionTemplate template = new TransactionTemplate(manager);
    template.setPropagationBehavior(propagation.value());
    catching(() ->
        template.executeWithoutResult(status -> {
          executeBody(statement, new Scope(depth, status));
          if (fails) {
            fail();
          }
        }));
  }

  private void nested(Program statement, Scope scope, boolean fails) {
    if (entities.isPresent()) { // the JPA manager refuses NESTED
      savepoint(statement, scope, fails);
    } else {
      transaction(Propagation.NESTED, statement, scope.depth(), fails);
    }
  }

  private void savepoint(Program statement, Scope scope, boolean fails) {
    entities.ifPresent(EntityManager::flush);
    Runnable undo;
    if (statement.choice() % 3 == 0) {
      String savepoint = "savepoint program_" + savepoints++;
      sql.execute(savepoint);
      undo =
          () -> {
            sql.execute("rollback to " + savepoint);
            entities.ifPresent(EntityManager::clear);
          };
    } else {
      Savepoint savepoint = onConnection(Connection::setSavepoint);
      undo = () -> rollBack(Optional.of(savepoint));
    }
    if (!catching(() -> executeBody(statement, scope)) || fails) {
      undo.run();
    }
  }

  private void rollBack(Optional<Savepoint> savepoint) {
    onConnection(connection -> {
      if (savepoint.isPresent()) {
        connection.rollback(savepoint.get());
      } else {
        connection.rollback();
      }
      return true;
    });
    entities.ifPresent(EntityManager::clear);
  }

  private void breakAtCommit(boolean afterCommitting) {
    if (application.settings().direct()) {
      sql.execute("select 1");
      faults.sockets().breakAtCommit(afterCommitting);
    } else {
      onConnection(it -> it.unwrap(DatabaseFaults.FaultyConnection.class))
          .breakAtCommit(afterCommitting);
    }
  }

  private <T> T onConnection(ConnectionCallback<T> action) {
    return sql.execute(action);
  }

  private static void fail() {
    throw new IllegalStateException("the program throws");
  }

  /** Returns whether the action succeeded. */
  private boolean catching(Runnable action) {
    try {
      action.run();
      return true;
    } catch (RuntimeException e) {
      log.debug("Program {} continues after an error", name, e);
      return false;
    }
  }

  /** Runs a statement in the phase that its kind names. */
  private final class Callback implements TransactionSynchronization {

    private final Program statement;
    private final Scope scope;

    Callback(Program statement, Scope scope) {
      this.statement = statement;
      this.scope = scope;
    }

    @Override
    public int getOrder() {
      return statement.choice() % 8 < 4 ? HIGHEST_PRECEDENCE : LOWEST_PRECEDENCE;
    }

    @Override
    public void beforeCommit(boolean readOnly) {
      if (statement.kind() == Program.Kind.BEFORE_COMMIT) {
        executeBody(statement, scope);
      }
    }

    @Override
    public void beforeCompletion() {
      if (statement.kind() == Program.Kind.BEFORE_COMPLETION) {
        catching(() -> book(statement.choice(), scope));
      }
    }

    @Override
    public void afterCommit() {
      if (statement.kind() == Program.Kind.THROW_AFTER_COMMIT) {
        fail();
      } else if (statement.kind() == Program.Kind.AFTER_COMMIT) {
        newTransaction(statement, scope.depth() + 1);
      }
    }

    @Override
    public void afterCompletion(int status) {
      if (statement.kind() == Program.Kind.AFTER_COMPLETION) {
        newTransaction(statement, scope.depth() + 1);
      }
    }
  }
}
