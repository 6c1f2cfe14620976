package io.escrowmq.clienttests.protocols;

import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.spi.protocol.testkit.ProtocolUnderTest;
import io.escrowmq.spi.protocol.testkit.ServerUnderTest;
import java.util.List;
import java.util.stream.Stream;

/**
 * Starts packaged servers for the protocol contract kit, with their data and logs under {@code
 * target/servers}.
 */
final class PackagedServerSource implements ServerUnderTest.Source {

  private final List<String> more;

  PackagedServerSource(String... more) {
    this.more = List.of(more);
  }

  @Override
  public ServerUnderTest.Shared shared(List<ProtocolUnderTest> protocols) {
    return new PackagedServer(start("shared"));
  }

  @Override
  public ServerUnderTest.Mortal mortal(List<ProtocolUnderTest> protocols) {
    return new PackagedServer(start("mortal"));
  }

  private ServerProcess start(String purpose) {
    Stream<String> usual =
        Stream.of(
            "--escrowmq.http.port=0",
            "--escrowmq.security.enabled=true",
            "--escrowmq.security.admin-user=" + PackagedServer.ADMINISTRATOR.user(),
            "--escrowmq.security.admin-secret=" + PackagedServer.ADMINISTRATOR.secret());
    return ServerProcess.start(
        ServerProcess.newFolder(purpose),
        Stream.concat(usual, more.stream()).toArray(String[]::new));
  }
}
