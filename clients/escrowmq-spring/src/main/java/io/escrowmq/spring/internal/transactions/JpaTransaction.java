package io.escrowmq.spring.internal.transactions;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Collection;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The transaction of a JPA provider whose connections have no proxy. Within one step of Spring's
 * commit, a provider flushes, commits and calls its post-commit listeners, so only the provider
 * knows whether the transaction is still open. Uses reflection, because most applications lack the
 * JPA API.
 */
final class JpaTransaction {

  private static final @Nullable Method ENTITY_MANAGER =
      method("org.springframework.orm.jpa.EntityManagerHolder", "getEntityManager");
  private static final @Nullable Method TRANSACTION =
      method("jakarta.persistence.EntityManager", "getTransaction");
  private static final @Nullable Method IS_ACTIVE =
      method("jakarta.persistence.EntityTransaction", "isActive");
  private static final @Nullable Method REGISTER =
      method("org.hibernate.Transaction", "registerSynchronization");

  private final @Nullable Object transaction;

  private JpaTransaction(@Nullable Object transaction) {
    this.transaction = transaction;
  }

  /** Returns the active JPA transaction among the resources that a manager has bound. */
  static Optional<JpaTransaction> among(Collection<Object> resources) {
    for (Object resource : resources) {
      if (ENTITY_MANAGER != null && ENTITY_MANAGER.getDeclaringClass().isInstance(resource)) {
        JpaTransaction found =
            new JpaTransaction(call(TRANSACTION, call(ENTITY_MANAGER, resource)));
        if (found.isActive()) {
          return Optional.of(found);
        }
      }
    }
    return Optional.empty();
  }

  boolean isActive() {
    return Boolean.TRUE.equals(call(IS_ACTIVE, transaction));
  }

  /**
   * Runs an action between Hibernate's final flush and its commit.
   *
   * @return false for another provider, because JPA itself has no such callback
   */
  boolean runAfterFlush(Runnable action) {
    if (REGISTER == null || !REGISTER.getDeclaringClass().isInstance(transaction)) {
      return false;
    }
    Class<?>[] types = REGISTER.getParameterTypes();
    InvocationHandler callback =
        (_, method, arguments) -> {
          if (method.getName().equals("beforeCompletion")) {
            action.run();
          }
          return method.getDeclaringClass() == Object.class ? method.invoke(this, arguments) : null;
        };
    ReflectionUtils.invokeMethod(
        REGISTER, transaction, Proxy.newProxyInstance(types[0].getClassLoader(), types, callback));
    return true;
  }

  private static @Nullable Object call(@Nullable Method method, @Nullable Object target) {
    try {
      return method == null || target == null ? null : ReflectionUtils.invokeMethod(method, target);
    } catch (IllegalStateException noLocalTransaction) {
      // The entity manager is closed, or belongs to a JTA transaction.
      return null;
    }
  }

  private static @Nullable Method method(String type, String name) {
    ClassLoader loader = JpaTransaction.class.getClassLoader();
    return ClassUtils.isPresent("jakarta.persistence.EntityManager", loader)
            && ClassUtils.isPresent(type, loader)
        ? ClassUtils.getMethodIfAvailable(
            ClassUtils.resolveClassName(type, loader), name, (Class<?>[]) null)
        : null;
  }
}
