package io.escrowmq.spring.boot;

import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.ServerAddress;
import io.escrowmq.spring.internal.template.DefaultOutbox;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.AvailabilityState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Reports the application as not ready while it cannot send. The check runs when a probe asks,
 * because a periodic check would let a new instance pass its first probe. Thread-safe.
 */
final class SendReadiness extends ApplicationAvailabilityBean {

  private static final Logger log = LoggerFactory.getLogger(SendReadiness.class);

  /** An application may ask for its state at every request. */
  private static final long MAX_RESULT_AGE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final BeanFactory beans;
  private volatile @Nullable Result last;

  private record Result(long atNanos, Optional<String> problem) {}

  SendReadiness(BeanFactory beans) {
    this.beans = beans;
  }

  /** Returns {@link DefaultOutbox#refusal} for this application. */
  static Optional<String> refusal(BeanFactory beans) {
    return DefaultOutbox.of(beans.getBean(Outbox.class)).refusal(hasSenders(beans));
  }

  private static boolean hasSenders(BeanFactory beans) {
    return beans instanceof ConfigurableApplicationContext context
        ? hasSenders(context.getBeanFactory())
        : beans instanceof ConfigurableListableBeanFactory all && ResumedTransactions.sends(all);
  }

  @Override
  public <S extends AvailabilityState> @Nullable AvailabilityChangeEvent<S> getLastChangeEvent(
      Class<S> type) {
    AvailabilityChangeEvent<S> published = super.getLastChangeEvent(type);
    return published != null
            && published.getState() == ReadinessState.ACCEPTING_TRAFFIC
            && cannotSend()
        ? new AvailabilityChangeEvent<>(this, type.cast(ReadinessState.REFUSING_TRAFFIC))
        : published;
  }

  private boolean cannotSend() {
    Result known = last;
    if (known != null && System.nanoTime() - known.atNanos() < MAX_RESULT_AGE_NANOS) {
      return known.problem().isPresent();
    }
    if (known != null) {
      // Other callers use the previous result during this check.
      last = new Result(System.nanoTime(), known.problem());
    }
    Optional<String> problem = problem();
    last = new Result(System.nanoTime(), problem);
    boolean hadProblem = known != null && known.problem().isPresent();
    if (problem.isPresent() && !hadProblem) {
      log.warn("This instance is not ready, because it cannot send: {}", problem.get());
    } else if (problem.isEmpty() && hadProblem) {
      log.info("This instance can send again, and is ready");
    }
    return problem.isPresent();
  }

  private Optional<String> problem() {
    DefaultOutbox outbox = DefaultOutbox.of(beans.getBean(Outbox.class));
    List<String> unused = outbox.problems(); // checks the tables for the refusal
    Optional<String> refusal = refusal(beans);
    if (refusal.isPresent() || !outbox.needsBroker(hasSenders(beans))) {
      return refusal;
    }
    ServerHealth server = ServerHealth.of(beans.getBean(ServerAddress.class));
    return server.up() ? Optional.empty() : Optional.of("no server answers: " + server.details());
  }
}
