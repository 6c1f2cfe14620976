package io.escrowmq.shop;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.shop.ServerOfATestIT.Mill;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

/** A test of an application that could send, and does not. */
@SpringBootTest(classes = Mill.class, properties = "spring.sql.init.mode=always")
final class UnusedIT {

  private static final int LONG_ENOUGH_MS = 1_000;

  private static ServerSocket server;

  @BeforeAll
  static void listen() throws IOException {
    server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    server.setSoTimeout(LONG_ENOUGH_MS);
  }

  @AfterAll
  static void close() throws IOException {
    server.close();
  }

  @DynamicPropertySource
  static void address(DynamicPropertyRegistry settings) {
    settings.add("escrowmq.client.servers", () -> "127.0.0.1:" + server.getLocalPort());
  }

  @Test
  void nothingConnectsInATestThatDoesNotUseIt() {
    assertThatThrownBy(server::accept).isInstanceOf(SocketTimeoutException.class);
  }
}
