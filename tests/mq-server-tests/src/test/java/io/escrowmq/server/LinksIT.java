package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.commandline.Cli;
import io.escrowmq.commandline.common.CommandEnvironment;
import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * An operator connects an edge over TLS with authentication, and repairs the link at the centre.
 */
final class LinksIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final int MESSAGE_EXPIRY = 0x02;

  @TempDir Path directory;
  @AutoClose private RunningServer centre;
  @AutoClose private RunningServer edge;

  private String mq(String command) {
    StringWriter out = new StringWriter();
    Cli cli =
        new Cli(
            new CommandEnvironment(
                InputStream.nullInputStream(),
                OutputStream.nullOutputStream(),
                Set.of(),
                Map.of("MQ_USER", "admin", "MQ_SECRET", "admin-secret")));
    return Cli.run(
            cli,
            new PrintWriter(out),
            new PrintWriter(out),
            (command + " --server " + centre.url()).split(" ", -1))
        + " "
        + out;
  }

  private static MqttTestClient device(RunningServer server, ConnectBuilder connect) {
    MqttTestClient client =
        MqttTestClient.connect(server.node().endpoints().get("mqtt"), connect).readTimeout(TIMEOUT);
    client.expectAccepted();
    return client;
  }

  @BeforeEach
  void startBothSites() throws Exception {
    X509Bundle certificate =
        new CertificateBuilder()
            .subject("CN=centre")
            .addSanIpAddress("127.0.0.1")
            .setIsCertificateAuthority(true)
            .buildSelfSigned();
    Path pem = Files.writeString(directory.resolve("centre.pem"), certificate.getCertificatePEM());

    Path secret = Files.writeString(directory.resolve("secret"), "\uFEFFsecret-of-the-shop\r\n");
    centre =
        RunningServer.start(
            directory.resolve("centre"),
            "--escrowmq.security.enabled=true",
            "--escrowmq.security.admin-user=admin",
            "--escrowmq.security.admin-secret=admin-secret",
            "--escrowmq.mqtt.tls=permissive",
            "--escrowmq.remoting.tls=enforced",
            "--escrowmq.remoting.tls-certificate=" + pem,
            "--escrowmq.remoting.tls-key="
                + Files.writeString(
                    directory.resolve("centre.key"), certificate.getPrivateKeyPEM()));
    assertThat(mq("link allow shop-17 --up sales")).contains("--secret-file");
    assertThat(mq("link allow admin --up sales")).contains("is an operator");
    assertThat(
            mq(
                "link allow shop-17 --up sales/till,sensors/{site} --down commands-shop-17 --secret-file "
                    + secret))
        .contains("created the topics sales, sensors, commands-shop-17");
    assertThat(mq("link list")).containsPattern("shop-17 +never connected");
    assertRefusedSites();
    edge =
        RunningServer.start(
            directory.resolve("edge"),
            "--escrowmq.site=shop-17",
            "--escrowmq.topics.default-queues=1",
            "--escrowmq.link.centre.servers=127.0.0.1:"
                + centre.node().broker().identity().address().getPort(),
            "--escrowmq.link.centre.secret-file=" + secret,
            "--escrowmq.link.centre.tls-authority=" + pem,
            "--escrowmq.link.centre.up=sales,sensors>sensors/{site}",
            "--escrowmq.link.centre.down=commands-{site}>commands",
            "--escrowmq.link.centre.filter.sensors=TAGS ENDSWITH '/temp'");
  }

  @Test
  void devicesTalkAcrossSitesAndTheCentreRepairsTheLink() throws Exception {
    try (MqttTestClient atEdge = device(edge, ConnectBuilder.of("till"));
        MqttTestClient atCentre =
            device(centre, ConnectBuilder.of("office").as("admin", "admin-secret"))) {
      atEdge.subscribe("commands/#", 1);
      atCentre.publish("commands-shop-17/door", "open");
      assertThat(atEdge.take().text()).isEqualTo("open");

      atCentre.subscribe("sensors/shop-17/+/+", 1);
      atEdge.publish("sensors/7/door", "filtered");
      atEdge.retain("sensors/7/temp", "21");
      assertThat(atCentre.take().text()).isEqualTo("21");
      assertThat(mq("device list-retained")).contains("sensors/shop-17/7/temp");

      atCentre.subscribe("sales/#", 1);
      atEdge.publish("sales/other", "forbidden");
      atEdge.publish("sales/till", "expires at the edge", MESSAGE_EXPIRY, 1L);
      long expiredAtMs = System.currentTimeMillis() + 2_000;
      atEdge.publish("sales/till", "receipt");
      await().atMost(TIMEOUT).until(() -> System.currentTimeMillis() > expiredAtMs);
      skipTheForbiddenMessage();
      assertThat(atCentre.take().text()).isEqualTo("receipt");
    }
    assertThat(mq("link list")).containsPattern("shop-17 +connected");
    assertThat(mq("link replay shop-17 unlinked").toString())
        .contains("does not read the topic unlinked");
    assertThat(mq("link resume shop-17 --from 2026-01-01T00:00:00Z"))
        .contains("No queue waits to be resumed");
    assertThat(mq("link delete shop-17 --yes")).startsWith("0");
    assertThat(mq("user list") + mq("link list") + mq("group list")).doesNotContain("shop-17");
    assertThat(edge.request("DELETE", "/api/v1/links/centre?preview=true", "").body())
        .contains("nothing was changed");
    assertThat(edge.node().health().canSend()).isTrue();
  }

  private void assertRefusedSites() throws IOException {
    String otherSecret =
        " --secret-file " + Files.writeString(directory.resolve("other"), "another-secret");
    assertThat(mq("link allow shop-17 --up sales" + otherSecret))
        .contains("exists with another secret");
    assertThat(mq("link allow centre --up sales" + otherSecret)).contains("own site");
    assertThat(mq("link allow shop-17 --down EMQ_SYS_TX_AUDIT")).contains("belongs to the system");
    assertThat(mq("link allow shop-17 --up a>b")).contains("is a mapping");
    assertThat(mq("link allow shop-17 --up sensors/#")).contains("without wildcards");
    assertThat(mq("user set billing" + otherSecret)).startsWith("0");
    assertThat(mq("acl allow billing Topic:sales sub")).startsWith("0");
    assertThat(mq("link allow billing --up sales")).contains("does not belong to a site");
  }

  private void skipTheForbiddenMessage() {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() ->
            assertThat(edge.get("/api/v1/overview").body())
                .contains("LINK_BROKEN")
                .doesNotContain("CONSUMERS_ABSENT"));
    assertThat(DevicesIT.mq(edge, "link", "skip", "centre", "sales", "0", "--yes"))
        .contains("Run the command at that site");
    assertThat(mq("link show shop-17"))
        .contains("may not Pub Topic:sales/other", "link skip shop-17 'sales' 0");
    assertThat(mq("link skip shop-17 sales 1 --yes")).contains("no message stops queue 1");
    assertThat(mq("link skip shop-17 sales 0 --yes --reason misrouted")).startsWith("0");
    assertThat(mq("audit --action=link.skip")).contains("admin", "shop-17", "misrouted");
  }
}
