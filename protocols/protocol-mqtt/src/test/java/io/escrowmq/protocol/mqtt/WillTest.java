package io.escrowmq.protocol.mqtt;

import static io.escrowmq.protocol.mqtt.MqttFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.PacketBytes;
import io.escrowmq.dev.mqtt.ServerPacket;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.protocol.security.Users;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Will messages of clients that disconnect unexpectedly. Each test ends with a marker message,
 * which arrives after any will.
 */
final class WillTest extends WithServer {

  private static ConnectBuilder withWill(String name, Object... properties) {
    return ConnectBuilder.of(name).will(name, "will", false, properties);
  }

  /** What a subscriber gets up to a message of the client's next connection. */
  private static List<String> untilItIsBack(
      MqttFixture fixture, MqttTestClient watcher, ConnectBuilder back, String path) {
    fixture.connect(back.will("unwatched", "x", false)).publish(path, "back");
    return Stream.generate(() -> watcher.take().text())
        .takeWhile(text -> !text.equals("back"))
        .toList();
  }

  @Test
  void itIsSentWithAllItHas() {
    MqttTestClient watcher = server.subscriber("whole", 0x0A);

    server
        .connect(
            ConnectBuilder.of("whole")
                .will("whole", "gone", true, 3, "text/plain", USER, "b", "1", USER, "a", "2"))
        .closeWithoutDisconnect();

    ServerPacket will = watcher.take();
    assertThat(List.of(will.text(), will.qos(), will.retain())).containsExactly("gone", 1, true);
    assertThat(will.property(USER)).containsExactly("b=1", "a=2");
    assertThat(will.property(3)).containsExactly("text/plain");
    assertThat(server.subscriber("whole", 1).take().text()).isEqualTo("gone");
  }

  @ParameterizedTest
  @CsvSource({"0x00,0", "0x04,1", "0x80,1"})
  void onlyANormalDisconnectTakesItBack(int code, int wills) {
    String name = "ending" + code;
    MqttTestClient watcher = server.subscriber(name, 0x09);

    server.connect(withWill(name)).disconnect(code);

    assertThat(untilItIsBack(server, watcher, ConnectBuilder.of(name), name)).hasSize(wills);
    MqttTestClient later = server.subscriber(name, 1);
    assertThat(untilItIsBack(server, later, ConnectBuilder.of(name), name))
        .as("retained")
        .isEmpty();
  }

  @Test
  void aViolationSendsIt() {
    MqttTestClient watcher = server.subscriber("violation", 1);
    server.connect(withWill("violation")).send(PacketBytes.packet(0));
    assertThat(watcher.take().text()).isEqualTo("will");
  }

  @ParameterizedTest
  @CsvSource({"0,true,1", "0,false,1", "600,true,0", "600,false,1"})
  void aTakeOverSendsItUnlessItIsDelayedAndTheSessionGoesOn(
      long delay, boolean resumes, int wills) {
    String name = "over" + delay + resumes;
    MqttTestClient watcher = server.subscriber(name, 1);
    server.connect(withWill(name, WILL_DELAY, delay).durable());

    ConnectBuilder back = resumes ? ConnectBuilder.of(name).durable() : ConnectBuilder.of(name);

    assertThat(untilItIsBack(server, watcher, back, name)).hasSize(wills);
  }

  @Test
  void itWaitsForItsDelayOrTheEndOfItsSession() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      MqttTestClient watcher = own.subscriber("w/#", 1);
      own.connect(ConnectBuilder.of("a").durable().will("w/a", "delay", false, WILL_DELAY, 1500L))
          .closeWithoutDisconnect();
      own.connect(
              ConnectBuilder.of("b")
                  .with(SESSION_EXPIRY, 500L)
                  .will("w/b", "session", false, WILL_DELAY, 9000L))
          .closeWithoutDisconnect();
      own.connect(
              ConnectBuilder.of("c").durable().will("w/c", "came back", false, WILL_DELAY, 500L))
          .closeWithoutDisconnect();
      assertThat(untilItIsBack(own, watcher, ConnectBuilder.of("c").durable(), "w/c")).isEmpty();

      own.later(Duration.ofSeconds(1000));
      assertThat(watcher.take().text()).isEqualTo("session");
      own.later(Duration.ofSeconds(1000));
      assertThat(watcher.take().text()).isEqualTo("delay");

      assertThat(own.stored("w")).hasSize(3);
      assertThat(own.rows("device-wills")).as("that of the connection that is there").isEqualTo(1);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void afterTheServersEndItIsSentForThoseThatStayAway(boolean crash) throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      own.connect(ConnectBuilder.of("stays").will("w/stays", "stayed away", false));
      own.connect(ConnectBuilder.of("returns").will("w/returns", "returned", false));
      if (crash) {
        own.crash();
      } else {
        own.restart();
      }
      MqttTestClient watcher = own.subscriber("w/#", 1);
      own.connect(ConnectBuilder.of("returns"));

      own.later(Duration.ofSeconds(31));

      assertThat(watcher.take().text()).isEqualTo("stayed away");
      await().until(() -> own.rows("device-wills") == 0);
      assertThat(own.stored("w")).hasSize(1);
    }
  }

  private static User user(String name, String secret) {
    return new User(name, new Secret(secret), User.Type.SUPER, User.Status.ENABLED);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void itEndsWithTheLoginThatLeftIt(boolean crash) throws Exception {
    try (MqttFixture own = MqttFixture.withUsers()) {
      Users users = own.broker.authority().users();
      for (String name : List.of("kept", "rotated", "deleted", "replaced")) {
        users.create(user(name, "the first secret"));
        own.connect(
                ConnectBuilder.of(name)
                    .durable()
                    .as(name, "the first secret")
                    .will("w/" + name, name, false, WILL_DELAY, 500L))
            .closeWithoutDisconnect();
      }
      if (crash) {
        own.crash();
      }
      MqttTestClient watcher = own.connect(ConnectBuilder.of("").as("ann", "secret-of-ann"));
      watcher.subscribe("w/#", 1);

      users.change(user("rotated", "another secret"));
      users.delete("deleted");
      users.delete("replaced");
      users.create(user("replaced", "another secret"));
      own.later(Duration.ofSeconds(1000));

      await().until(() -> own.rows("device-wills") == 0);
      assertThat(own.stored("w")).hasSize(1);
      assertThat(watcher.take().text()).isEqualTo("kept");
      assertThat(own.figure("wills-refused-total")).isEqualTo(3);
    }
  }
}
