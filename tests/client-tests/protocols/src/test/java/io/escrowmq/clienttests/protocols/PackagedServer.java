package io.escrowmq.clienttests.protocols;

import io.escrowmq.server.process.GrpcWarmUp;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.spi.protocol.testkit.Login;
import io.escrowmq.spi.protocol.testkit.ServerUnderTest;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Adapts a server process to the protocol contract kit. */
final class PackagedServer implements ServerUnderTest.Shared, ServerUnderTest.Mortal {

  static final Login ADMINISTRATOR = new Login("administrator", "secret-of-the-administrator");

  private static final Pattern MESSAGES = Pattern.compile("\"messages\":(\\d+),\"queues\"");

  private final ServerProcess process;
  private Optional<RemotingAdmin> admin = Optional.empty();

  PackagedServer(ServerProcess process) {
    this.process = GrpcWarmUp.run(process);
  }

  @Override
  public InetSocketAddress address(String role) {
    String address =
        switch (role) {
          case "nameServer" -> process.nameServer();
          case RemotingProtocol.ID -> process.remoting();
          case GrpcProtocol.ID -> process.grpc();
          case RestProtocol.ID -> URI.create(process.http()).getAuthority();
          case HttpProtocol.ROLE, MqttProtocol.ID -> process.endpoint(role);
          default -> throw new IllegalArgumentException("no listener is called " + role);
        };
    String[] parts = address.split(":", -1);
    return new InetSocketAddress(parts[0], Integer.parseInt(parts[1]));
  }

  @Override
  public Login administrator() {
    return ADMINISTRATOR;
  }

  @Override
  public synchronized void addUser(Login login, Map<String, String> rights) {
    if (admin.isEmpty()) {
      admin = Optional.of(new RemotingAdmin(this));
    }
    admin.get().createUser(login, rights);
  }

  @Override
  public long messages(String topic) {
    RestClient rest = new RestClient(this, RestProtocol.ID, ADMINISTRATOR);
    RestClient.Answer answer = rest.call("GET", "/api/v1/topics/" + topic, "");
    if (answer.status() == 404) {
      return 0;
    }
    Matcher count = MESSAGES.matcher(answer.body());
    if (!count.find()) {
      throw new AssertionError("no number of messages in " + answer);
    }
    return Long.parseLong(count.group(1));
  }

  @Override
  public void kill() {
    process.kill();
  }

  @Override
  public void stop() {
    process.stop();
  }

  @Override
  public void restart() {
    process.restart();
    GrpcWarmUp.run(process);
  }

  @Override
  public void close() {
    admin.ifPresent(RemotingAdmin::close);
    process.close();
  }
}
