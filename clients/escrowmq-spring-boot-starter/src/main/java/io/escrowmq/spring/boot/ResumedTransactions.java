package io.escrowmq.spring.boot;

import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.Outbox;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.EventListener;

/**
 * Has an application answer for transactions that it left open when it died, and connects one that
 * sends while it starts, so that its first message need not wait for that. In a test nothing
 * connects before it is used.
 */
public final class ResumedTransactions {

  /** What Boot's test framework adds to an application's environment. */
  private static final String TEST =
      "org.springframework.boot.test.context.SpringBootTestContextBootstrapper";

  /** The bean that a {@code SpringApplication} adds, unlike the context runners of tests. */
  private static final String ARGUMENTS = "springApplicationArguments";

  private static final long CONNECTING_MS = 500;

  private final ObjectProvider<Outbox> outbox;
  private volatile @Nullable Thread connecting;

  ResumedTransactions(ObjectProvider<Outbox> outbox) {
    this.outbox = outbox;
  }

  /** Looks when the application is ready, so that its start does not wait for it. */
  @EventListener(ApplicationReadyEvent.class)
  void resume() {
    outbox.ifAvailable(Outbox::resume);
  }

  /** Begins when all beans are there, beside the rest of the start. */
  void connect(ConfigurableApplicationContext application) {
    boolean tested = application.getEnvironment().containsProperty(TEST);
    if (!tested && application.containsBean(ARGUMENTS) && sends(application.getBeanFactory())) {
      outbox.ifAvailable(there -> {
        Thread thread = new Thread(there::connect, "escrowmq-connect");
        thread.setDaemon(true);
        thread.start();
        connecting = thread;
      });
    }
  }

  /** Runners may send at once. A server or a database that is away holds up nothing for long. */
  @EventListener(ApplicationStartedEvent.class)
  void awaitConnection() throws InterruptedException {
    Thread thread = connecting;
    if (thread != null) {
      thread.join(CONNECTING_MS);
    }
  }

  /** Whether a bean of the application has a template. */
  private static boolean sends(ConfigurableListableBeanFactory beans) {
    return Arrays.stream(beans.getBeanNamesForType(EscrowTemplate.class, true, false))
        .anyMatch(name -> beans.getDependentBeans(name).length > 0);
  }
}
