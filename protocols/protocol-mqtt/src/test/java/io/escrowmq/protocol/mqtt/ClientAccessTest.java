package io.escrowmq.protocol.mqtt;

import static io.escrowmq.protocol.mqtt.MqttFixture.await;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.broker.settings.SecuritySettings;
import io.escrowmq.dev.mqtt.ConnectBuilder;
import io.escrowmq.dev.mqtt.MqttTestClient;
import io.escrowmq.dev.mqtt.PacketBytes;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Action;
import io.escrowmq.spi.protocol.security.AddressRange;
import io.escrowmq.spi.protocol.security.PolicyEntry;
import io.escrowmq.spi.protocol.security.ResourcePattern;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.EOFException;
import java.io.UncheckedIOException;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Log-in by client certificate, the entries of all devices, and the PROXY protocol. */
final class ClientAccessTest {

  private static final int NOT_AUTHORIZED = 0x87;

  @TempDir private static Path folder;
  private static X509Bundle authority;
  private static Map<String, String> tls;

  private MqttFixture server;

  private static CertificateBuilder certificate(String subject) {
    return new CertificateBuilder().algorithm(CertificateBuilder.Algorithm.ecp256).subject(subject);
  }

  private static X509Bundle newAuthority() throws Exception {
    return certificate("CN=authority").setIsCertificateAuthority(true).buildSelfSigned();
  }

  @BeforeAll
  static void writeCertificates() throws Exception {
    authority = newAuthority();
    String pem =
        Files.writeString(folder.resolve("ca.pem"), authority.getCertificatePEM()).toString();
    String key =
        Files.writeString(folder.resolve("key.pem"), authority.getPrivateKeyPEM()).toString();
    tls = Map.of("tls-certificate", pem, "tls-key", key, "tls-client-authorities", pem);
  }

  @AfterEach
  void close() throws Exception {
    if (server != null) {
      server.close();
    }
  }

  private void start(Map<String, String> base, String... more) {
    Map<String, String> options = new HashMap<>(base);
    for (int i = 0; i < more.length; i += 2) {
      options.put(more[i], more[i + 1]);
    }
    User ann = new User("ann", new Secret("secret-of-ann"), User.Type.SUPER, User.Status.ENABLED);
    server =
        new MqttFixture(
            MqttFixture.queues(1).withSecurity(new SecuritySettings(true, Optional.of(ann))),
            options,
            Optional.empty());
    allow(Acl.ALL_DEVICES, "Path:dev/%u/%c/#");
  }

  private void allow(String user, String resource, AddressRange... from) {
    PolicyEntry entry =
        new PolicyEntry(
            ResourcePattern.parse(resource).orElseThrow(),
            Set.of(Action.PUB, Action.SUB),
            List.of(from),
            PolicyEntry.Decision.ALLOW);
    server.broker.authority().acls().put(new Acl(user, List.of(entry), List.of()));
  }

  private void createUser(String name, User.Status status) {
    server
        .broker
        .authority()
        .users()
        .create(new User(name, new Secret("pw"), User.Type.NORMAL, status));
  }

  private MqttTestClient greet(@Nullable X509Bundle own, ConnectBuilder connect) throws Exception {
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        own == null ? null : own.toKeyManagerFactory().getKeyManagers(),
        new TrustManager[] {authority.toTrustManager()},
        null);
    var socket = context.getSocketFactory().createSocket("127.0.0.1", server.address().getPort());
    return server.closing(new MqttTestClient(socket, 5)).send(connect.bytes());
  }

  private MqttTestClient greet(String subject, ConnectBuilder connect) throws Exception {
    return greet(certificate(subject).buildIssuedBy(authority), connect);
  }

  @Test
  void aCertificateWithoutAUserHasTheEntriesOfAllDevices() throws Exception {
    start(tls);
    MqttTestClient meter =
        greet(
            "O=Plant, CN=00:1A:2B", ConnectBuilder.of("m").will("dev/00:1A:2B/m/gone", "x", false));
    meter.expectAccepted();

    assertThat(meter.publish("dev/00:1A:2B/m/temp", "21").code()).isZero();
    assertThat(Stream.of("dev/other/m/temp", "dev/00:1A:2B/n/temp", "dev"))
        .allMatch(path -> meter.publish(path, "21").code() == NOT_AUTHORIZED);
    meter.close();
    await().until(() -> server.stored("dev").size() == 2);
  }

  @Test
  void aCertificateHasItsUsersEntriesUntilTheUserIsDisabled() throws Exception {
    start(tls);
    createUser("panel", User.Status.ENABLED);
    allow("panel", "Topic:plant/+/temp");
    MqttTestClient panel = greet("CN=panel", ConnectBuilder.of("p").as("ann", "secret-of-ann"));
    panel.expectAccepted();
    assertThat(panel.publish("plant/7/code", "x").code()).isEqualTo(NOT_AUTHORIZED);
    assertThat(panel.publish("plant/7/temp", "x").code()).isZero();
    assertThat(panel.subscribe("plant/#", 1).code()).isEqualTo(1);

    server
        .broker
        .authority()
        .users()
        .change(new User("panel", new Secret("pw"), User.Type.NORMAL, User.Status.DISABLED));

    assertThat(panel.next().code()).isEqualTo(NOT_AUTHORIZED);
    for (String subject : List.of("CN=panel", "CN=ann", "O=nobody", "CN=a, CN=b", "CN=*")) {
      assertThat(greet(subject, ConnectBuilder.of("p")).next().code())
          .as(subject)
          .isEqualTo(NOT_AUTHORIZED);
    }
  }

  @Test
  void aPasswordNeverStandsForACertificate() throws Exception {
    start(tls);
    createUser("panel", User.Status.ENABLED);
    X509Bundle none = null;

    greet(none, ConnectBuilder.of("p").as("panel", "pw")).expectAccepted();
    assertThat(greet(none, ConnectBuilder.of("p").as("CN=panel", "pw")).next().code())
        .isEqualTo(0x86);
    assertThat(greet(none, ConnectBuilder.of("p").as("CN=meter", "!")).next().code())
        .isEqualTo(0x86);
  }

  @Test
  void aRequiredCertificateMustComeFromTheAuthority() throws Exception {
    start(
        tls, "tls-client-certificate-required", "true", "tls-client-certificate-as-user", "false");
    ConnectBuilder ann = ConnectBuilder.of("a").as("ann", "secret-of-ann");
    X509Bundle foreign = certificate("CN=meter").buildIssuedBy(newAuthority());

    assertThatThrownBy(() -> greet((X509Bundle) null, ann).expectAccepted())
        .isInstanceOf(UncheckedIOException.class);
    assertThatThrownBy(() -> greet(foreign, ann).expectAccepted())
        .isInstanceOf(UncheckedIOException.class);
    assertThat(greet("CN=meter", ConnectBuilder.of("m")).next().code()).isEqualTo(NOT_AUTHORIZED);
    greet("CN=meter", ann).expectAccepted();
  }

  private MqttTestClient through(byte[] header, String clientId) {
    return server
        .closing(MqttTestClient.at(server.address(), 5))
        .send(PacketBytes.bytes(header, ConnectBuilder.of(clientId).as("meter", "pw").bytes()));
  }

  private static void assertClosed(MqttTestClient client) {
    assertThatThrownBy(client::next)
        .cause()
        .isInstanceOfAny(EOFException.class, SocketException.class);
  }

  private static byte[] header(String client) {
    return ("PROXY TCP4 " + client + " 10.0.0.1 40000 1883\r\n").getBytes(US_ASCII);
  }

  @Test
  void limitsAndEntriesApplyToTheAddressInAProxyHeader() {
    start(Map.of("proxy-protocol-from", "127.0.0.0/8", "max-connections-per-address", "1"));
    createUser("meter", User.Status.ENABLED);
    allow("meter", "Topic:plant", AddressRange.parse("10.1.0.0/16").orElseThrow());
    byte[] version2 =
        HexFormat.of()
            .parseHex("0d0a0d0a000d0a515549540a" + "2111000c" + "0a0200070a0000019c40075b");

    MqttTestClient inside = through(header("10.1.0.7"), "a");
    inside.expectAccepted();
    MqttTestClient outside = through(version2, "b");
    outside.expectAccepted();

    assertThat(inside.publish("plant/7", "x").code()).isZero();
    assertThat(outside.publish("plant/7", "x").code()).isEqualTo(NOT_AUTHORIZED);
    assertClosed(through(header("10.1.0.7"), "c"));
    assertClosed(through(new byte[0], "without-a-header"));
  }

  @Test
  void aHeaderFromAnotherAddressIsNotTrusted() {
    start(Map.of("proxy-protocol-from", "10.0.0.1"));
    createUser("meter", User.Status.ENABLED);

    assertClosed(through(header("10.1.0.7"), "a"));
    through(new byte[0], "b").expectAccepted();
  }
}
