package io.escrowmq.shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.test.EscrowServer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests {@code escrowmq-test} as other projects use it. The library bundles the server only if it
 * is built with {@code -Papplications}, as {@code ./mq install} and {@code ./mq test --long} do.
 */
@Tag("campaign")
final class ServerInsideIT {

  private static final String JAR = "escrowmq.server.jar";

  private final String ofThisBuild = System.getProperty(JAR);

  @BeforeEach
  void forget() {
    System.clearProperty(JAR);
  }

  @AfterEach
  void remember() {
    System.setProperty(JAR, ofThisBuild);
  }

  @Test
  void theServerInsideTheLibraryStarts() {
    try (EscrowServer server = EscrowServer.start()) {
      assertThat(server.topic("orders").messages()).isEmpty();
    }
  }
}
