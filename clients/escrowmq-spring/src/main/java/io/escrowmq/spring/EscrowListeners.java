package io.escrowmq.spring;

import io.escrowmq.light.internal.DaemonThreads;
import io.escrowmq.spring.internal.client.SharedClient;
import io.micrometer.observation.ObservationRegistry;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.messaging.handler.annotation.support.MessageHandlerMethodFactory;

/**
 * Finds the {@link EscrowListener} methods of all beans, and delivers messages to them while the
 * application runs. As a lifecycle bean, it starts last and stops first.
 */
public final class EscrowListeners implements BeanPostProcessor, BeanFactoryAware, SmartLifecycle {

  private final ObjectProvider<ServerAddress> address;
  private final Implementation.Listeners listeners;

  private ListenerDefaults defaults = ListenerDefaults.NONE;
  private @Nullable ConfigurableBeanFactory beans;

  /**
   * The client that this registry created and must close. Set only if the application's outbox has
   * no client for these servers.
   */
  private @Nullable SharedClient ownClient;

  /** Creates the registry. No dependency is resolved before the first listener starts. */
  public EscrowListeners(
      ObjectProvider<ServerAddress> address,
      Supplier<MessageHandlerMethodFactory> methods,
      ObjectProvider<OnceInDatabase> database) {
    this(address, methods, database, () -> ObservationRegistry.NOOP, EscrowListeners::noTemplate);
  }

  /**
   * Creates the registry for listeners that appear in metrics and traces, and that can reply.
   *
   * @param registry records each delivery
   * @param template sends the return values of methods to their requesters
   */
  public EscrowListeners(
      ObjectProvider<ServerAddress> address,
      Supplier<MessageHandlerMethodFactory> methods,
      ObjectProvider<OnceInDatabase> database,
      Supplier<ObservationRegistry> registry,
      Supplier<EscrowTemplate> template) {
    this.address = address;
    this.listeners = Implementation.load().listeners(methods, database, registry, template);
  }

  /** Sets the defaults for all listeners. Call before the listeners start. */
  public synchronized void setDefaults(ListenerDefaults defaults) {
    this.defaults = defaults;
  }

  private static EscrowTemplate noTemplate() {
    throw new SendFailedException(
        "these listeners were created without an EscrowTemplate", new IllegalStateException());
  }

  @Override
  public void setBeanFactory(BeanFactory factory) {
    beans = (ConfigurableBeanFactory) factory;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    listeners.add(bean, name);
    return bean;
  }

  @Override
  public synchronized void start() {
    try {
      listeners.start(beans, this::client, defaults);
    } catch (RuntimeException e) {
      stop();
      throw e;
    }
  }

  /**
   * Returns the client for the listeners. They share the client of the application's {@link
   * Outbox}, with its connections and threads, if that client uses the same servers.
   */
  private SharedClient client(BeanFactory factory) {
    ServerAddress servers = address.getObject();
    Outbox outbox = factory.getBeanProvider(Outbox.class).getIfUnique();
    SharedClient shared = outbox == null ? null : outbox.client();
    if (shared != null && shared.address().equals(servers)) {
      return shared;
    }
    ownClient = new SharedClient(servers, SharedClient.UNNAMED);
    return ownClient;
  }

  /** Stops all listeners, and waits for their messages in progress. */
  @Override
  public void stop() {
    listeners.stop();
    synchronized (this) {
      if (ownClient != null) {
        ownClient.close();
        ownClient = null;
      }
    }
  }

  /** Stops on another thread, so that listeners and saga steps finish their work concurrently. */
  @Override
  public void stop(Runnable stopped) {
    DaemonThreads.start(
        "stop",
        () -> {
          try {
            stop();
          } finally {
            stopped.run();
          }
        });
  }

  /** Returns the current state of all listeners. */
  public List<ListenerState> states() {
    return listeners.states();
  }

  /**
   * Stops a listener from receiving further messages in this process. Messages in progress are
   * finished, and other instances of the application continue. Returns immediately, so a listener
   * can call this method.
   *
   * @throws IllegalArgumentException if no listener has the group
   */
  public void pause(String group) {
    listeners.pause(group);
  }

  /**
   * Resumes a paused listener, or starts one that does not start automatically.
   *
   * @throws IllegalArgumentException if no listener has the group
   */
  public void resume(String group) {
    listeners.resume(group);
  }

  /**
   * Returns the reasons why listeners receive nothing or fail, one line each; empty if all are
   * healthy.
   */
  public List<String> problems() {
    return listeners.problems();
  }

  @Override
  public boolean isRunning() {
    return listeners.isRunning();
  }
}
