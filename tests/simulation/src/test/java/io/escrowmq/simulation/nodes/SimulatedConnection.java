package io.escrowmq.simulation.nodes;

import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.ServerPush;
import io.escrowmq.spi.protocol.security.Caller;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** A client's connection, which collects the broker's pushes. */
public final class SimulatedConnection implements ClientConnection {
  public static final InetSocketAddress ADDRESS =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);

  private final String id;
  private final Supplier<Caller> caller;
  private final List<ServerPush> pushes = new CopyOnWriteArrayList<>();
  private BooleanSupplier open = () -> true;

  public SimulatedConnection(String id, Supplier<Caller> caller) {
    this.id = id;
    this.caller = caller;
  }

  public SimulatedConnection openWhile(BooleanSupplier condition) {
    open = condition;
    return this;
  }

  public <T extends ServerPush> List<T> pushes(Class<T> type) {
    return pushes.stream().filter(type::isInstance).map(type::cast).toList();
  }

  @Override
  public String id() {
    return id;
  }

  @Override
  public InetSocketAddress remoteAddress() {
    return ADDRESS;
  }

  @Override
  public String clientDescription() {
    return "simulation";
  }

  @Override
  public boolean isOpen() {
    return open.getAsBoolean();
  }

  @Override
  public boolean push(ServerPush push) {
    return pushes.add(push);
  }

  @Override
  public Optional<Caller> caller() {
    return Optional.of(caller.get()).filter(it -> it.user().isPresent());
  }
}
