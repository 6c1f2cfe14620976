package io.escrowmq.spring.internal.listening;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.database.InboxDatabase;
import io.escrowmq.spring.internal.transactions.MethodTransaction;
import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.InvalidIsolationLevelException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.TransactionManagementConfigurer;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.util.ReflectionUtils;
import reactor.core.publisher.Mono;

/**
 * Tests the setups that need their own application context, and that the method matrix tests of the
 * starter therefore do not cover.
 */
class HandlerMethodValidatorTest {

  private final DataSource source = new DriverManagerDataSource("jdbc:h2:mem:guard");
  private final JdbcTransactionManager own = new JdbcTransactionManager(source);
  private final JdbcTransactionManager other =
      new JdbcTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:guard-other"));
  private final InboxDatabase database = new InboxDatabase(new ApplicationDatabase(source), own);
  private final AnnotationConfigApplicationContext context =
      new AnnotationConfigApplicationContext();

  @EnableTransactionManagement
  static class WithProxies {}

  @Retention(RetentionPolicy.RUNTIME)
  @interface InBackground {}

  @EnableAsync(annotation = InBackground.class)
  static class WithOwnAsyncAnnotation {}

  static class Strict {
    @Transactional(isolation = Isolation.SERIALIZABLE)
    void call() {}
  }

  @Qualifier("other")
  static class Qualified extends Strict {}

  static class Nested {
    @Transactional(propagation = Propagation.NESTED)
    void call() {}
  }

  static class Background {
    @InBackground
    void call() {}
  }

  static class Generic<T> {
    T call() {
      return null;
    }
  }

  static class Later extends Generic<Future<String>> {}

  /** Rejects isolation levels, as the JTA manager does by default. */
  private static final class WithoutIsolation implements PlatformTransactionManager {
    @Override
    public TransactionStatus getTransaction(TransactionDefinition definition) {
      throw new InvalidIsolationLevelException("no custom isolation levels");
    }

    @Override
    public void commit(TransactionStatus status) {}

    @Override
    public void rollback(TransactionStatus status) {}
  }

  @AfterEach
  void close() {
    context.close();
  }

  private void manager(String name, PlatformTransactionManager manager, boolean primary) {
    context.registerBean(
        name, PlatformTransactionManager.class, () -> manager, bean -> bean.setPrimary(primary));
  }

  private HandlerMethodValidator guard(Class<?> type, Class<?>... configurations) {
    for (Class<?> configuration : configurations) {
      context.register(configuration);
    }
    context.register(type);
    context.refresh();
    return HandlerMethodValidator.of(
        context.getBeanFactory(), context.getBean(type), ReflectionUtils.findMethod(type, "call"));
  }

  private void assertRefused(HandlerMethodValidator guard, String words) {
    assertThatThrownBy(() -> guard.transactionWithRow(database))
        .isInstanceOf(SetupException.class)
        .hasMessageContaining(".call()")
        .hasMessageContaining(words);
  }

  static class Retried {
    @Retryable
    void call() {}
  }

  @Test
  void aRetryInsideTheTransactionIsRefused() {
    assertRefused(guard(Retried.class), "failed attempts would be committed");
  }

  @Test
  void aStepCommitsEvenIfAnInterceptorsTransactionRollsBack() {
    JdbcTemplate jdbc = new JdbcTemplate(source);
    MethodTransaction step = database.transaction();

    new TransactionTemplate(own)
        .executeWithoutResult(interceptor -> {
          jdbc.execute("create table booking(cents int)");
          assertThatCode(() ->
                  step.runAlone(connection -> jdbc.update("insert into booking values (100)")))
              .doesNotThrowAnyException();
          assertThat(
                  new JdbcTemplate(new DriverManagerDataSource("jdbc:h2:mem:guard"))
                      .queryForList("select cents from booking", Integer.class))
              .as("visible to another connection")
              .containsExactly(100);
          interceptor.setRollbackOnly();
        });
  }

  @Test
  void theManagerOfAConfigurerOutranksThePrimaryOne() {
    manager("own", own, true);
    context.registerBean(TransactionManagementConfigurer.class, () -> () -> other);

    assertRefused(guard(Strict.class, WithProxies.class), "does not commit the database");
  }

  @Test
  void aQualifierOnTheClassSelectsTheManager() {
    manager("own", own, true);
    manager("other", other, false);

    assertRefused(guard(Qualified.class, WithProxies.class), "does not commit the database");
  }

  @Test
  void anAmbiguousManagerIsRefused() {
    manager("own", own, false);
    manager("other", other, false);

    assertRefused(guard(Strict.class, WithProxies.class), "no unique transaction manager");
  }

  @Test
  void anIsolationLevelThatTheManagerLacksIsRefused() {
    manager("global", new WithoutIsolation(), true);

    assertRefused(guard(Strict.class, WithProxies.class), "isolation level");
  }

  @Test
  void nestedIsRefusedWithoutSavepoints() {
    own.setNestedTransactionAllowed(false);
    manager("own", own, true);

    assertRefused(guard(Nested.class, WithProxies.class), "NESTED");
  }

  @Test
  void withoutAProxyOnlyTheStartersTransactionHonoursTheAnnotation() throws Exception {
    HandlerMethodValidator guard = guard(Strict.class);

    Integer level = guard.transactionWithRow(database).run(it -> it.getTransactionIsolation());
    assertThat(level).isEqualTo(TransactionDefinition.ISOLATION_SERIALIZABLE);
    assertThatThrownBy(guard::callWithoutRow).hasMessageContaining("no transactional proxy");
  }

  @Test
  void aSurroundingTransactionDoesNotLowerTheIsolationLevel() {
    MethodTransaction transaction = guard(Strict.class).transactionWithRow(database);

    new TransactionTemplate(own)
        .executeWithoutResult(status -> {
          assertThatThrownBy(() -> transaction.run(connection -> true))
              .hasMessageContaining("another level");
          status.setRollbackOnly();
        });
  }

  @Test
  void anApplicationsOwnAsyncAnnotationIsRefused() {
    assertThatThrownBy(() -> guard(Background.class, WithOwnAsyncAnnotation.class))
        .hasMessageContaining("is asynchronous");
  }

  @Test
  void aFutureBehindATypeVariableIsRefused() {
    assertThatThrownBy(() -> guard(Later.class)).hasMessageContaining("returns a Future");
  }

  @Test
  void anAsynchronousResultThatOnlyTheCallRevealsIsNotTakenForSuccess() throws Exception {
    IOException failure = new IOException("later");
    Object failed = CompletableFuture.failedFuture(failure);

    assertThat(HandlerMethodValidator.invoke(() -> CompletableFuture.completedStage(1)))
        .isEqualTo(1);
    assertThatThrownBy(() -> HandlerMethodValidator.invoke(() -> failed)).hasCause(failure);
    assertThatThrownBy(() -> HandlerMethodValidator.invoke(() -> Mono.just(1)))
        .hasMessageContaining("not awaited");
  }

  @Test
  void theInterruptFlagOfAMethodDoesNotReachTheCommitOrTheRollback() {
    assertThatThrownBy(() ->
            HandlerMethodValidator.invoke(() -> {
              Thread.currentThread().interrupt();
              throw new IOException("interrupted");
            }))
        .isInstanceOf(IOException.class);

    assertThat(Thread.interrupted()).isFalse();
  }
}
