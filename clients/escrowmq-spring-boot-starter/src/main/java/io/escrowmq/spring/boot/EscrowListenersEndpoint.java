package io.escrowmq.spring.boot;

import io.escrowmq.spring.EscrowListeners;
import io.escrowmq.spring.ListenerState;
import java.util.List;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;

/** An actuator endpoint that lists the application's listeners and lets operators pause them. */
@Endpoint(id = "escrowlisteners", defaultAccess = Access.READ_ONLY)
public final class EscrowListenersEndpoint {

  private final EscrowListeners listeners;
  private final BeanFactory beans;

  EscrowListenersEndpoint(EscrowListeners listeners, BeanFactory beans) {
    this.beans = beans;
    this.listeners = listeners;
  }

  /** Returns all listeners and saga steps. */
  @ReadOperation
  public List<ListenerState> listeners() {
    return ApplicationHealth.statesOf(beans);
  }

  /** Pauses or resumes a listener in this process. */
  @WriteOperation
  public List<ListenerState> change(@Selector String group, boolean paused) {
    try {
      if (paused) {
        listeners.pause(group);
      } else {
        listeners.resume(group);
      }
    } catch (IllegalArgumentException e) {
      String reason = "" + e.getMessage();
      throw new InvalidEndpointRequestException(reason, reason);
    }
    List<ListenerState> all = listeners.states();
    List<ListenerState> named = all.stream().filter(one -> one.group().equals(group)).toList();
    // The state of a renamed listener has the group's first name.
    return named.isEmpty() ? all : named;
  }
}
