package io.escrowmq.protocol.http.shard;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.ServerPush;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.protocol.security.Principal;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * The client that makes a request and waits for the response.
 *
 * @param remoteAddress the client's address
 * @param clientDescription the client software, for operators
 * @param caller the authenticated user; empty if authentication is disabled
 * @param services the broker services, restricted to this caller's permissions
 * @param open false once the client no longer waits for the response
 */
public record HttpCaller(
    InetSocketAddress remoteAddress,
    String clientDescription,
    Optional<Caller> caller,
    BrokerServices services,
    BooleanSupplier open)
    implements ClientConnection {

  @Override
  public String id() {
    return "http-" + remoteAddress.getAddress().getHostAddress() + ":" + remoteAddress.getPort();
  }

  /** Returns the identity for audit records: the user, if authenticated, and the address. */
  public String identity() {
    String address = "http@" + remoteAddress.getAddress().getHostAddress();
    return caller
        .flatMap(Caller::user)
        .map(Principal::name)
        .map(name -> name + ", " + address)
        .orElse(address);
  }

  /** Returns a copy whose {@code isOpen()} also requires the given condition. */
  public HttpCaller whileOpen(BooleanSupplier further) {
    return withOpen(() -> open.getAsBoolean() && further.getAsBoolean());
  }

  /** Returns a copy for a call that outlasts the request. */
  public HttpCaller withOpen(BooleanSupplier other) {
    return new HttpCaller(remoteAddress, clientDescription, caller, services, other);
  }

  /** Returns the user's name; empty if authentication is disabled. */
  public String userName() {
    return caller.map(Caller::userName).orElse("");
  }

  @Override
  public boolean isOpen() {
    return open.getAsBoolean();
  }

  /** Pushes nothing, because HTTP producers poll for their undecided transactions. */
  @Override
  public boolean push(ServerPush push) {
    return false;
  }
}
