package io.escrowmq.protocol.mqtt;

import static io.escrowmq.protocol.mqtt.MqttFixture.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.dev.mqtt.Device;
import io.escrowmq.dev.mqtt.Frame;
import io.escrowmq.dev.mqtt.Greeting;
import io.escrowmq.dev.mqtt.Wire;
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
 * What is sent for a client that vanishes. Each test ends with a message that comes after any will.
 */
final class WillTest extends WithServer {

  private static Greeting withWill(String name, Object... properties) {
    return Greeting.of(name).will(name, "will", false, properties);
  }

  /** What a subscriber gets up to a message of the client's next connection. */
  private static List<String> untilItIsBack(
      MqttFixture fixture, Device watcher, Greeting back, String path) {
    fixture.connect(back.will("unwatched", "x", false)).publish(path, "back");
    return Stream.generate(() -> watcher.take().text())
        .takeWhile(text -> !text.equals("back"))
        .toList();
  }

  @Test
  void itIsSentWithAllItHas() {
    Device watcher = server.subscriber("whole", 0x0A);

    server
        .connect(
            Greeting.of("whole")
                .will("whole", "gone", true, 3, "text/plain", USER, "b", "1", USER, "a", "2"))
        .hangUp();

    Frame will = watcher.take();
    assertThat(List.of(will.text(), will.qos(), will.retain())).containsExactly("gone", 1, true);
    assertThat(will.property(USER)).containsExactly("b=1", "a=2");
    assertThat(will.property(3)).containsExactly("text/plain");
    assertThat(server.subscriber("whole", 1).take().text()).isEqualTo("gone");
  }

  @ParameterizedTest
  @CsvSource({"0x00,0", "0x04,1", "0x80,1"})
  void onlyANormalDisconnectTakesItBack(int code, int wills) {
    String name = "ending" + code;
    Device watcher = server.subscriber(name, 0x09);

    server.connect(withWill(name)).disconnect(code);

    assertThat(untilItIsBack(server, watcher, Greeting.of(name), name)).hasSize(wills);
    Device later = server.subscriber(name, 1);
    assertThat(untilItIsBack(server, later, Greeting.of(name), name)).as("retained").isEmpty();
  }

  @Test
  void aViolationSendsIt() {
    Device watcher = server.subscriber("violation", 1);
    server.connect(withWill("violation")).send(Wire.packet(0));
    assertThat(watcher.take().text()).isEqualTo("will");
  }

  @ParameterizedTest
  @CsvSource({"0,true,1", "0,false,1", "600,true,0", "600,false,1"})
  void aTakeOverSendsItUnlessItIsDelayedAndTheSessionGoesOn(
      long delay, boolean resumes, int wills) {
    String name = "over" + delay + resumes;
    Device watcher = server.subscriber(name, 1);
    server.connect(withWill(name, WILL_DELAY, delay).durable());

    Greeting back = resumes ? Greeting.of(name).durable() : Greeting.of(name);

    assertThat(untilItIsBack(server, watcher, back, name)).hasSize(wills);
  }

  @Test
  void itWaitsForItsDelayOrTheEndOfItsSession() throws Exception {
    try (MqttFixture own = MqttFixture.plain()) {
      Device watcher = own.subscriber("w/#", 1);
      own.connect(Greeting.of("a").durable().will("w/a", "delay", false, WILL_DELAY, 1500L))
          .hangUp();
      own.connect(
              Greeting.of("b")
                  .with(SESSION_EXPIRY, 500L)
                  .will("w/b", "session", false, WILL_DELAY, 9000L))
          .hangUp();
      own.connect(Greeting.of("c").durable().will("w/c", "came back", false, WILL_DELAY, 500L))
          .hangUp();
      assertThat(untilItIsBack(own, watcher, Greeting.of("c").durable(), "w/c")).isEmpty();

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
      own.connect(Greeting.of("stays").will("w/stays", "stayed away", false));
      own.connect(Greeting.of("returns").will("w/returns", "returned", false));
      if (crash) {
        own.crash();
      } else {
        own.restart();
      }
      Device watcher = own.subscriber("w/#", 1);
      own.connect(Greeting.of("returns"));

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
                Greeting.of(name)
                    .durable()
                    .as(name, "the first secret")
                    .will("w/" + name, name, false, WILL_DELAY, 500L))
            .hangUp();
      }
      if (crash) {
        own.crash();
      }
      Device watcher = own.connect(Greeting.of("").as("ann", "secret-of-ann"));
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
