package io.escrowmq.kept;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.spi.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class KeptChecksTest {

  private static final String COUNTER =
      """
      import com.sun.source.util.*;
      public class Counter implements Plugin {
        static int runs;
        public String getName() { return "Counter"; }
        public void init(JavacTask task, String... arguments) {
          System.setProperty("counter.runs", "" + ++runs);
        }
      }
      """;

  @TempDir Path directory;

  @Test
  void javacLoadsAPlugInOnceForEachThread() throws IOException {
    Path source = Files.writeString(directory.resolve("Counter.java"), COUNTER);
    Path services = Files.createDirectories(directory.resolve("META-INF/services"));
    javac(source.toString());
    Files.writeString(services.resolve("com.sun.source.util.Plugin"), "Counter");

    assertThat(runsOfThePlugIn()).isEqualTo("1");
    assertThat(runsOfThePlugIn()).isEqualTo("2");
    assertThat(CompletableFuture.supplyAsync(this::runsOfThePlugIn).join()).isEqualTo("1");
  }

  private String runsOfThePlugIn() {
    javac(
        "-XDprocloader=" + KeptChecks.class.getName(),
        "-processorpath",
        directory.toString(),
        "-Xplugin:Counter",
        directory.resolve("Counter.java").toString());
    return System.clearProperty("counter.runs");
  }

  private static void javac(String... arguments) {
    StringWriter said = new StringWriter();
    PrintWriter out = new PrintWriter(said);
    int status = ToolProvider.findFirst("javac").orElseThrow().run(out, out, arguments);
    assertThat(status).as(said.toString()).isZero();
  }
}
