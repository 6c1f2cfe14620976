package io.escrowmq.spring.boot;

import io.escrowmq.light.internal.DaemonThreads;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.internal.template.DefaultOutbox;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.EventListener;

/**
 * Resumes answering check-backs for transactions that the application left undecided when it
 * crashed. It also connects a sending application during startup, so that the first message need
 * not wait. In a test, nothing connects before its first use.
 */
public final class ResumedTransactions {

  /** The property that Boot's test framework adds to the environment. */
  private static final String TEST =
      "org.springframework.boot.test.context.SpringBootTestContextBootstrapper";

  /**
   * A bean that {@code SpringApplication} registers and the context runners of tests do not, so its
   * absence indicates a test.
   */
  private static final String ARGUMENTS = "springApplicationArguments";

  private static final long CONNECT_WAIT_MS = 500;

  private final ObjectProvider<Outbox> outbox;
  private volatile @Nullable Thread connecting;
  private volatile boolean defersRelays;

  ResumedTransactions(ObjectProvider<Outbox> outbox) {
    this.outbox = outbox;
  }

  /**
   * Starts answering check-backs. Runs only when the application is ready, so that the database
   * queries do not delay the startup.
   */
  @EventListener(ApplicationReadyEvent.class)
  void resume() {
    outbox.ifAvailable(
        defersRelays ? it -> DefaultOutbox.of(it).resumeAsReceiver() : Outbox::resume);
  }

  /** Starts connecting in the background once all beans exist. */
  void connect(ConfigurableApplicationContext application) {
    defersRelays =
        application.getEnvironment().containsProperty(TEST) || !sends(application.getBeanFactory());
    if (!defersRelays && application.containsBean(ARGUMENTS)) {
      outbox.ifAvailable(
          it -> connecting = DaemonThreads.start("connect", DefaultOutbox.of(it)::connect));
    }
  }

  /**
   * Waits briefly for the connection, because an {@code ApplicationRunner} may send immediately. An
   * unavailable server or database does not delay startup for long.
   */
  @EventListener(ApplicationStartedEvent.class)
  void awaitConnection() throws InterruptedException {
    Thread thread = connecting;
    if (thread != null) {
      thread.join(CONNECT_WAIT_MS);
    }
  }

  /** Returns whether a bean of the application depends on a template, or starts sagas. */
  static boolean sends(ConfigurableListableBeanFactory beans) {
    return beans.getDependentBeans("escrowSagas").length > 0
        || Arrays.stream(beans.getBeanNamesForType(EscrowTemplate.class, true, false))
            .anyMatch(name -> beans.getDependentBeans(name).length > 0);
  }
}
