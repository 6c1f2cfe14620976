package io.escrowmq.spring.boot;

import io.escrowmq.spring.ListenerState;
import java.util.List;
import java.util.Map;
import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.annotation.EndpointWebExtension;

/** Includes the reason for a rejected request in the HTTP response, which Boot would omit. */
@EndpointWebExtension(endpoint = EscrowListenersEndpoint.class)
public final class EscrowListenersWebExtension {

  private final EscrowListenersEndpoint endpoint;

  EscrowListenersWebExtension(EscrowListenersEndpoint endpoint) {
    this.endpoint = endpoint;
  }

  /** Pauses or resumes a listener in this process. */
  @WriteOperation
  public WebEndpointResponse<Object> change(@Selector String group, boolean paused) {
    try {
      List<ListenerState> changed = endpoint.change(group, paused);
      return new WebEndpointResponse<>(changed);
    } catch (InvalidEndpointRequestException e) {
      return new WebEndpointResponse<>(
          Map.of("error", "" + e.getReason()), WebEndpointResponse.STATUS_BAD_REQUEST);
    }
  }
}
