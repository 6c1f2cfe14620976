package io.escrowmq.commandline;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.common.CommandEnvironment;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ConsumeCommandTest {

  /** A socket counts as a pipe, and Java can create it. */
  @Test
  void nothingIsConsumedIntoAPipe(@TempDir Path directory) throws IOException {
    Path pipe = directory.resolve("p");
    StringWriter text = new StringWriter();
    try (ServerSocketChannel socket = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      socket.bind(UnixDomainSocketAddress.of(pipe));

      int code =
          Cli.run(
              new Cli(CommandEnvironment.empty()),
              new PrintWriter(text),
              new PrintWriter(text),
              "message",
              "consume",
              "orders",
              "--group",
              "g",
              "--output",
              pipe.toString());

      assertThat(code).isNotZero();
    }
    assertThat(text.toString()).contains("nothing was consumed", "--ack");
  }
}
