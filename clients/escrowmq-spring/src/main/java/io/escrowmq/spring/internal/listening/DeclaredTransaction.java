package io.escrowmq.spring.internal.listening;

import static org.springframework.transaction.TransactionDefinition.ISOLATION_DEFAULT;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_MANDATORY;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;

import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.internal.database.InboxDatabase;
import io.escrowmq.spring.internal.transactions.MethodTransaction;
import io.escrowmq.spring.internal.transactions.TransactionManagerSelector;
import java.lang.reflect.Modifier;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.beans.factory.config.EmbeddedValueResolver;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.InvalidIsolationLevelException;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.TransactionManagementConfigurer;
import org.springframework.transaction.config.TransactionManagementConfigUtils;
import org.springframework.transaction.interceptor.DefaultTransactionAttribute;
import org.springframework.transaction.interceptor.NoRollbackRuleAttribute;
import org.springframework.transaction.interceptor.RuleBasedTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * The transaction that a method declares, read as Spring reads it. The starter begins the
 * transaction before it calls the method, and Spring ignores the settings of a method that only
 * joins a transaction. The starter must therefore apply those settings itself.
 *
 * @param interceptor the advice that applies the declaration; empty if the bean has no proxy
 */
record DeclaredTransaction(
    HandlerMethodValidator validator,
    TransactionAttribute attribute,
    Optional<TransactionInterceptor> interceptor) {

  private static final Logger log = LoggerFactory.getLogger(DeclaredTransaction.class);

  private static final Set<Propagation> SEPARATE_PROPAGATIONS =
      Set.of(Propagation.REQUIRES_NEW, Propagation.NOT_SUPPORTED, Propagation.NEVER);

  private static final Set<Integer> BEGINNING_PROPAGATIONS =
      Set.of(PROPAGATION_REQUIRED, PROPAGATION_REQUIRES_NEW, PROPAGATION_NESTED);

  private static final String OR_WITHOUT_INBOX =
      " A listener whose effects may happen twice can set once = false instead.";

  /** Returns the declaration on the method, its class or an interface; empty if there is none. */
  static Optional<DeclaredTransaction> of(HandlerMethodValidator validator) {
    Optional<TransactionInterceptor> interceptor = validator.advice(TransactionInterceptor.class);
    TransactionAttributeSource source =
        interceptor
            .map(TransactionInterceptor::getTransactionAttributeSource)
            .orElseGet(() -> annotations(validator));
    try {
      return Optional.ofNullable(
              source.getTransactionAttribute(validator.method(), validator.targetClass()))
          .map(attribute -> new DeclaredTransaction(validator, attribute, interceptor));
    } catch (IllegalArgumentException e) {
      throw new SetupException(
          "@Transactional of " + validator.method() + " is invalid: " + e.getMessage(),
          "Correct the annotation, or the property that it refers to.");
    }
  }

  private static TransactionAttributeSource annotations(HandlerMethodValidator validator) {
    AnnotationTransactionAttributeSource source = new AnnotationTransactionAttributeSource(false);
    source.setEmbeddedValueResolver(new EmbeddedValueResolver(validator.beans()));
    return source;
  }

  /**
   * Returns the transaction that commits the method's effects together with its deduplication row
   * in {@code escrow_inbox} or {@code escrow_step}.
   */
  MethodTransaction withRowIn(InboxDatabase database) {
    rejectSeparateTransaction();
    rejectReadOnly();
    rejectCommitAfterException();
    PlatformTransactionManager manager = managerFor(database);
    DefaultTransactionAttribute outer = new DefaultTransactionAttribute(attribute);
    outer.setPropagationBehavior(PROPAGATION_REQUIRED);
    outer.setName(name());
    outer.setQualifier(attribute.getQualifier());
    outer.setLabels(attribute.getLabels());
    requireIsolationSupport(manager, outer);
    return new MethodTransaction(
        database.transaction().database(), manager, outer, usesSavepoint(manager));
  }

  /**
   * Returns the name of the transaction that Spring begins for a method without an inbox or step
   * row; empty if Spring begins none.
   */
  Optional<String> nameWithoutRow() {
    if (attribute.getPropagationBehavior() == PROPAGATION_MANDATORY) {
      throw refusal(
          "propagation MANDATORY, but the method is called without a transaction",
          "Use propagation REQUIRED.");
    }
    if (!BEGINNING_PROPAGATIONS.contains(attribute.getPropagationBehavior())) {
      return Optional.empty();
    }
    if (!isApplied()) {
      throw refusal(
          "no effect, because no transactional proxy intercepts the method",
          "Add a transaction manager and @EnableTransactionManagement, and do not make the method"
              + " final; or remove @Transactional.");
    }
    if (!(manager().orElse(null) instanceof PlatformTransactionManager manager)) {
      throw refusal(
          "no transaction manager for blocking calls",
          "Name a PlatformTransactionManager in @Transactional, or remove the annotation.");
    }
    requireIsolationSupport(manager, attribute);
    return Optional.of(name());
  }

  /** Returns whether Spring applies the declaration, through a proxy or through AspectJ. */
  private boolean isApplied() {
    var beans = validator.beans();
    boolean bypassesProxy =
        AopUtils.isCglibProxy(validator.bean())
            && Modifier.isFinal(validator.method().getModifiers());
    return (interceptor.isPresent() && !bypassesProxy)
        || beans.containsBean(TransactionManagementConfigUtils.TRANSACTION_ASPECT_BEAN_NAME)
        || beans.containsBean(TransactionManagementConfigUtils.JTA_TRANSACTION_ASPECT_BEAN_NAME);
  }

  /** Returns the name that Spring gives to the method's transactions. */
  private String name() {
    return Objects.requireNonNullElseGet(
        attribute.getName(),
        () -> ClassUtils.getQualifiedMethodName(validator.method(), validator.targetClass()));
  }

  private void rejectSeparateTransaction() {
    for (Propagation leaving : SEPARATE_PROPAGATIONS) {
      if (leaving.value() == attribute.getPropagationBehavior()) {
        throw refusal(
            "propagation "
                + leaving
                + ", so the method's effects would not commit with the row that makes them happen"
                + " once",
            "Use propagation REQUIRED: each call already has its own transaction."
                + OR_WITHOUT_INBOX);
      }
    }
  }

  private void rejectReadOnly() {
    if (attribute.isReadOnly()) {
      throw refusal(
          "readOnly = true, but a read-only transaction cannot write the row that makes the"
              + " method's effects happen once",
          "Give the method its own @Transactional without readOnly." + OR_WITHOUT_INBOX);
    }
  }

  private void rejectCommitAfterException() {
    if (attribute instanceof RuleBasedTransactionAttribute rules
        && rules.getRollbackRules().stream().anyMatch(NoRollbackRuleAttribute.class::isInstance)) {
      throw refusal(
          "a rollback rule that commits after an exception (noRollbackFor or dontRollbackOn), but"
              + " a failed call is repeated, so every exception must roll back",
          "Remove the rule, and catch the exception in the method to keep the changes."
              + OR_WITHOUT_INBOX);
    }
  }

  /** Returns whether Spring calls the method after a savepoint, which only JDBC supports. */
  private boolean usesSavepoint(PlatformTransactionManager manager) {
    if (attribute.getPropagationBehavior() != PROPAGATION_NESTED || !isApplied()) {
      return false;
    }
    if (!(manager instanceof DataSourceTransactionManager jdbc
        && jdbc.isNestedTransactionAllowed())) {
      throw refusal(
          "propagation NESTED, but its transaction manager does not support savepoints",
          "Use propagation REQUIRED: each call already has its own transaction.");
    }
    return true;
  }

  /**
   * Checks the isolation level by beginning a transaction and rolling it back. JTA and some JPA
   * dialects reject an unsupported level only when a transaction begins.
   */
  private void requireIsolationSupport(
      PlatformTransactionManager manager, TransactionAttribute definition) {
    if (definition.getIsolationLevel() == ISOLATION_DEFAULT
        || manager instanceof DataSourceTransactionManager) {
      return;
    }
    try {
      manager.rollback(manager.getTransaction(definition));
    } catch (InvalidIsolationLevelException e) {
      throw refusal(
          "an isolation level that its transaction manager does not support: " + e.getMessage(),
          "Remove isolation, and set the level on the DataSource.");
    } catch (TransactionException e) {
      log.warn("The isolation level of {} could not be checked at startup", validator.method(), e);
    }
  }

  private PlatformTransactionManager managerFor(InboxDatabase database) {
    PlatformTransactionManager usual = database.transaction().manager();
    TransactionManager wanted = manager().orElse(usual);
    if (wanted instanceof PlatformTransactionManager blocking
        && (blocking.equals(usual)
            || TransactionManagerSelector.mayCommit(blocking, database.transaction().database()))) {
      return blocking;
    }
    throw refusal(
        "the transaction manager "
            + (StringUtils.hasText(attribute.getQualifier())
                ? attribute.getQualifier()
                : wanted.getClass().getSimpleName())
            + ", which does not commit the database with the tables escrow_inbox and escrow_step,"
            + " so the method's effects could happen twice",
        "Use the transaction manager of that database, or move these tables: mark the method's"
            + " DataSource as @Primary, or declare a BusinessDatabase bean that uses it."
            + OR_WITHOUT_INBOX);
  }

  /**
   * Returns the transaction manager that Spring would use for the method. The lack of a default
   * manager is refused only if Spring applies the declaration, and would fail at each call.
   */
  private Optional<TransactionManager> manager() {
    ManagerLookup lookup = new ManagerLookup();
    lookup.setBeanFactory(validator.beans());
    try {
      interceptor
          .map(TransactionInterceptor::getTransactionManager)
          .or(this::configuredManager)
          .ifPresent(lookup::setTransactionManager);
      return lookup.managerOf(attribute, validator.targetClass());
    } catch (NoSuchBeanDefinitionException e) {
      if (!isApplied() && !StringUtils.hasText(attribute.getQualifier())) {
        return Optional.empty();
      }
      throw refusal(
          "no unique transaction manager: " + e.getMessage(),
          "Name an existing manager in @Transactional, or mark one as @Primary.");
    }
  }

  /** Gives access to Spring's protected lookup. */
  private static final class ManagerLookup extends TransactionAspectSupport {
    Optional<TransactionManager> managerOf(TransactionAttribute attribute, Class<?> target) {
      return Optional.ofNullable(determineTransactionManager(attribute, target));
    }
  }

  private Optional<TransactionManager> configuredManager() {
    return Optional.ofNullable(
            validator.beans().getBeanProvider(TransactionManagementConfigurer.class).getIfUnique())
        .map(TransactionManagementConfigurer::annotationDrivenTransactionManager);
  }

  private SetupException refusal(String problem, String remedy) {
    return new SetupException(
        "@Transactional of " + validator.method() + " has " + problem, remedy);
  }
}
