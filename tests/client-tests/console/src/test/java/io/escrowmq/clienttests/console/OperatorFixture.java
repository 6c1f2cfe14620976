package io.escrowmq.clienttests.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.server.process.ServerProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.support.TypeBasedParameterResolver;
import org.openqa.selenium.By;

/**
 * One server and one browser for all tests of an operator's tasks; each test uses its own topics,
 * groups and users. Campaigns and {@code -Descrowmq.brokers=3} run three servers on PostgreSQL. The
 * browser then uses a drained one, so that all data is on other servers.
 */
final class OperatorFixture implements AutoCloseable {

  static final String ADMIN = "admin";
  static final String SECRET = "operator-secret";

  private static final String ASKED = "asked";
  private static final int BROKERS =
      Integer.getInteger("escrowmq.brokers", Boolean.getBoolean("escrowmq.campaign") ? 3 : 1);

  private final Browser browser;
  private final ServerProcess server;
  private final List<ServerProcess> others = new ArrayList<>();

  /** Passes the fixture to a test as a parameter, with the administrator logged in. */
  static final class Resolver extends TypeBasedParameterResolver<OperatorFixture> {
    @Override
    public OperatorFixture resolveParameter(ParameterContext parameter, ExtensionContext context) {
      ExtensionContext.Store store = context.getRoot().getStore(ExtensionContext.Namespace.GLOBAL);
      // Start the browser first, so that nothing else starts on a machine without one.
      Browser browser = SharedBrowserResolver.browserOf(context);
      OperatorFixture fixture =
          store.computeIfAbsent(
              OperatorFixture.class, _ -> new OperatorFixture(browser), OperatorFixture.class);
      fixture.awaitBrokers();
      fixture.logIn(ADMIN, SECRET);
      return fixture;
    }
  }

  private OperatorFixture(Browser browser) {
    this.browser = browser;
    try {
      for (int other = 1; other < BROKERS; other++) {
        others.add(start("other-" + other));
      }
      server = start(ASKED);
    } catch (RuntimeException e) {
      others.forEach(ServerProcess::close);
      throw e;
    }
  }

  private static ServerProcess start(String name) {
    List<String> settings = new ArrayList<>();
    settings.add("--escrowmq.history.sample-interval=1s");
    settings.add("--escrowmq.security.enabled=true");
    settings.add("--escrowmq.security.admin-user=" + ADMIN);
    settings.add("--escrowmq.security.admin-secret=" + SECRET);
    settings.add("--escrowmq.security.masked-fields=cards:holder.iban");
    settings.add("--escrowmq.transactions.four-eyes=true");
    settings.add("--escrowmq.transactions.check-first=1s");
    settings.add("--escrowmq.transactions.check-interval=1s");
    settings.add("--escrowmq.transactions.check-max=1");
    if (BROKERS > 1) {
      settings.addAll(Database.settings("tasks"));
      settings.add("--escrowmq.cluster.shards=" + BROKERS);
      settings.add("--escrowmq.cluster.server-name=" + name);
      // With a shorter lease, a server that stalls on a busy machine loses its shards.
      settings.add("--escrowmq.cluster.lease=30s");
    }
    return ServerProcess.start(ServerProcess.newFolder("tasks"), settings.toArray(String[]::new));
  }

  private void awaitBrokers() {
    if (BROKERS > 1) {
      await("the other servers to serve all brokers")
          .atMost(Duration.ofMinutes(2))
          .untilAsserted(() -> {
            rest().send(200, "POST", "/cluster/drain", "");
            String cluster = rest().get(200, "/cluster");
            assertThat(cluster.split("\"served\":true", -1)).hasSize(BROKERS + 1);
            assertThat(cluster.substring(cluster.indexOf("\"brokers\"")))
                .doesNotContain("\"server\":\"" + ASKED)
                .contains("\"server\":\"other-1", "\"server\":\"other-" + (BROKERS - 1));
          });
    }
  }

  Browser browser() {
    return browser;
  }

  ServerProcess server() {
    return server;
  }

  List<String> brokers() {
    return BROKERS == 1
        ? List.of("escrowmq")
        : IntStream.range(0, BROKERS).mapToObj(shard -> "escrowmq-" + shard).toList();
  }

  /** Returns the administrator's client of the REST API. */
  RestUser rest() {
    return RestUser.basic(server.http(), ADMIN, SECRET);
  }

  /** Starts a light client as the administrator; the caller closes the client. */
  EscrowClient client() {
    return client(ADMIN, SECRET);
  }

  EscrowClient client(String user, String secret) {
    return EscrowClient.at(server.nameServer())
        .user(user, secret)
        .timeout(Duration.ofSeconds(30))
        .start();
  }

  /** Reloads the console, and replaces its session. */
  void logIn(String user, String secret) {
    browser.leave();
    browser.at(server.http() + "/console/");
    browser.open("overview");
    browser.sees("EscrowMQ");
    if (browser.shows(By.name("log-out"))) {
      browser.tick("log-out");
    }
    browser.write("user", user);
    browser.enter("secret", secret);
    browser.sees("Overview", user);
  }

  @Override
  public void close() {
    server.close();
    others.forEach(ServerProcess::close);
  }
}
