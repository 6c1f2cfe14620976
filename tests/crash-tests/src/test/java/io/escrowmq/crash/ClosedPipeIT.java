package io.escrowmq.crash;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.process.ServerCommand;
import io.escrowmq.server.process.ServerProcess;
import java.io.File;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Commands end without a message when the reader of their output has exited. */
final class ClosedPipeIT {

  private record Run(int code, String errors) {}

  @Test
  void onlyAFailureOtherThanAClosedPipeIsPrinted() throws Exception {
    Path jar = ServerProcess.jar();
    try (ServerProcess server =
        ServerProcess.startQuickly(jar, ServerProcess.newFolder("closed-pipe"), List.of())) {
      String address = "--server=" + server.http();
      ServerCommand.run(jar, "topic", "create", "orders", "--queues=1", address);
      ServerCommand.run(jar, "message", "send", "orders", "the body", address);

      assertThat(run(Redirect.PIPE, "message tail orders --from-beginning " + address))
          .isEqualTo(new Run(0, ""));
      assertThat(run(Redirect.PIPE, "export " + address)).isEqualTo(new Run(1, ""));
      assertThat(run(Redirect.to(new File("/dev/full")), "export " + address).errors())
          .contains("cannot write the configuration");
      String download = "message download orders 0 0 " + address;
      assertThat(run(Redirect.PIPE, download)).isEqualTo(new Run(1, ""));
      assertThat(run(Redirect.PIPE, download + " --output=/dev/full").errors())
          .contains("cannot write the output");

      Redirect fullDisk = Redirect.to(new File("/dev/full"));
      for (String export : List.of("audit export " + address, "ddl outbox --vendor=postgresql")) {
        assertThat(run(Redirect.PIPE, export)).isEqualTo(new Run(0, ""));
        Run truncated = run(fullDisk, export);
        assertThat(truncated.code()).isEqualTo(1);
        assertThat(truncated.errors()).contains("cannot write the output");
      }
      Run change = run(fullDisk, "message send orders once " + address);
      assertThat(change.code()).isZero();
      assertThat(change.errors()).contains("its output could not be written");
    }
  }

  private static Run run(Redirect output, String arguments) throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String jar = ServerProcess.jar().toString();
    List<String> command =
        new ArrayList<>(List.of(java, "-XX:TieredStopAtLevel=1", "-jar", jar, "cli"));
    command.addAll(List.of(arguments.split(" ")));
    Process process = new ProcessBuilder(command).redirectOutput(output).start();
    process.getInputStream().close();
    String errors = new String(process.getErrorStream().readAllBytes(), UTF_8);
    return new Run(process.waitFor(), errors);
  }
}
