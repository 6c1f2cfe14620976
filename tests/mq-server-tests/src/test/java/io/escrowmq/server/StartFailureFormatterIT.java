package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Every foreseeable start failure reports the problem, its location, its cause and the remedy, and
 * leaves nothing behind.
 */
@Tag("campaign")
final class StartFailureFormatterIT {

  @TempDir private Path directory;

  @Test
  void unknownKey() {
    assertThat(refusal("--escrowmq.remoting.prt=1"))
        .contains("what:    Unknown setting 'escrowmq.remoting.prt'")
        .contains("do this: Did you mean 'escrowmq.remoting.port'?");
  }

  @Test
  void unusableValue() {
    assertThat(refusal("--escrowmq.storage.durability=perhaps"))
        .contains("where:   escrowmq.storage.durability=perhaps");
    assertThat(refusal("--escrowmq.remoting.port=70000"))
        .contains("escrowmq.remoting.port is 0 to 65535, not 70000");
    assertThat(refusal("--escrowmq.outbox.bank.topics=orders,*-eu"))
        .contains("escrowmq.outbox.bank.topics has '*-eu', which is not a valid topic pattern");
  }

  @Test
  void everythingWrongIsToldAtOnce() {
    assertThat(
            refusal(
                "--escrowmq.remoting.prt=1",
                "--remoting.port=1",
                "data-dir=x",
                "--escrowmq.cluster.name=",
                "--escrowmq.cluster.broker-name=Müller",
                "--escrowmq.storage.commitlog.segment-bytes=1048576",
                "--escrowmq.transactions.check-rate=0",
                "--escrowmq.transactions.check-jitter-percent=90",
                "--escrowmq.security.enabled=true"))
        .contains("'escrowmq.remoting.prt'")
        .contains("Did you mean '--escrowmq.remoting.port'?")
        .contains("Unknown argument 'data-dir=x'")
        .contains("escrowmq.cluster.name is ''")
        .contains("escrowmq.cluster.broker-name is 'Müller'")
        .contains("write 1048576B, 1048576KB, 1048576MB")
        .contains("escrowmq.transactions.check-rate is 1 to ")
        .contains("escrowmq.transactions.check-jitter-percent is 0 to 50")
        .contains("needs its administrator's secret");
  }

  @Test
  void settingsOfTheFramework() {
    assertThat(refusal("--server.port=many", "--logging.level.io.escrowmq=LOUD"))
        .contains("where:   server.port=many", "where:   logging.level.io.escrowmq=LOUD");
    assertThat(
            refusal(
                "--server.ssl.certificate=/nowhere/crt",
                "--server.ssl.certificate-private-key=/nowhere/key"))
        .contains("The REST API failed to start", "/nowhere/");
  }

  @Test
  void retentionThatIsASlip() {
    String key = "--escrowmq.storage.retention.max-age=";
    assertThat(refusal(key + "72")).contains("write 72ms, 72s, 72m, 72h or 72d");
    assertThat(refusal(key + "59m"))
        .contains("below 1h", "escrowmq.storage.retention.allow-short=true");
    assertThat(refusal("--escrowmq.storage.decision-retention=7s")).contains("below 1h");
  }

  @Test
  void unknownEngine() {
    assertThat(refusal("--escrowmq.storage.type=papyrus"))
        .contains("storage type 'papyrus'")
        .contains("available engines: ")
        .contains("memory");
  }

  @Test
  void openAddress() {
    assertThat(refusal("--escrowmq.bind-address=0.0.0.0", "--escrowmq.advertised-address=host"))
        .contains("a server that listens on a network needs TLS")
        .contains("escrowmq.allow-insecure-bind=true");
  }

  @Test
  void remotingPortTaken() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertThat(refusal("--escrowmq.remoting.port=" + taken.getLocalPort()))
          .contains("what:    A port is taken")
          .contains(Integer.toString(taken.getLocalPort()))
          .contains("do this: ");
    }
  }

  @Test
  void httpPortTaken() throws Exception {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      assertThat(refusal("--server.port=" + taken.getLocalPort()))
          .contains("what:    A port is taken")
          .contains("HTTP port " + taken.getLocalPort());
    }
  }

  @Test
  void directoryThatIsAFile() throws Exception {
    Path file = Files.createFile(directory.resolve("file"));
    Throwable failure = catchThrowable(() -> RunningServer.start(file.resolve("below")).close());
    assertThat(StartFailureFormatter.text(failure))
        .contains("what:    The data directory is not writable");
  }

  @Test
  void corruptStore() throws Exception {
    FragileStorageProvider.corrupt(directory);
    assertThat(refusal("--escrowmq.storage.type=fragile"))
        .contains("what:    The store cannot be opened")
        .contains("why:     segment 7 has a bad checksum at 4096")
        .contains("do this: Keep the files as they are");
  }

  @Test
  void aRefusedStartLeavesNoEndpointsFile() {
    refusal("--escrowmq.storage.type=papyrus");
    assertThat(directory.resolve("endpoints.json")).doesNotExist();
  }

  private String refusal(String... arguments) {
    Throwable failure = catchThrowable(() -> RunningServer.start(directory, arguments).close());
    assertThat(failure).isNotNull();
    String text = StartFailureFormatter.text(failure);
    assertThat(text).doesNotContain("unexpected error");
    return text;
  }
}
