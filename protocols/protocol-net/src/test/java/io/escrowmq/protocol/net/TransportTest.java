package io.escrowmq.protocol.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.spi.protocol.BrokerException;
import io.netty.channel.DefaultFileRegion;
import io.netty.channel.uring.IoUring;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.helpers.NOPLogger;

final class TransportTest {

  @ParameterizedTest
  @EnumSource
  void aTransportSendsFileRegionsOrIsRefused(Transport transport, @TempDir Path directory)
      throws IOException {
    ListenerConfig config = new ListenerConfig("sample", "127.0.0.1", "127.0.0.1", 1, 1, 1);
    if (transport == Transport.IO_URING && !IoUring.isAvailable()) {
      assertThatThrownBy(() -> new TcpListener(config, transport, List.of(), NOPLogger.NOP_LOGGER))
          .hasMessageContaining("escrowmq.sample.transport is io_uring");
      return;
    }
    byte[] content = new byte[3_000_000];
    new Random(1).nextBytes(content);
    Path file = Files.write(directory.resolve("segment"), content);
    try (TcpListener listener =
        new TcpListener(config, transport, List.of(), NOPLogger.NOP_LOGGER)) {
      int port =
          listener.bind(
              "main",
              "port",
              0,
              connection -> {
                var _ = connection.write(connection.alloc().buffer().writeByte(7));
                var _ =
                    connection.writeAndFlush(new DefaultFileRegion(file.toFile(), 8, 2_000_000));
              });
      listener.startAccepting("Sample", "");
      try (Socket client = new Socket(InetAddress.getLoopbackAddress(), port)) {
        client.setSoTimeout(60_000);
        assertThat(client.getInputStream().read()).isEqualTo(7);
        assertThat(client.getInputStream().readNBytes(2_000_000))
            .isEqualTo(Arrays.copyOfRange(content, 8, 2_000_008));
      }
    }
  }

  @Test
  void aRefusalHasTheKernelsReasonAndTheRemedy() {
    Throwable kernel = new RuntimeException("io_uring_setup failed: Operation not permitted");

    BrokerException refusal =
        Transport.ioUringUnavailable("sample", new IllegalStateException("no loop", kernel));

    assertThat(refusal.getMessage()).contains("Operation not permitted");
    assertThat(refusal.remedy()).contains("escrowmq.sample.transport=auto", "seccomp");
  }

  @Test
  void anUnknownTransportIsRefused() {
    ProtocolOptions options = new ProtocolOptions("escrowmq.sample", Map.of("transport", "dpdk"));

    assertThatThrownBy(options::transport).hasMessageContaining("escrowmq.sample.transport");
  }
}
