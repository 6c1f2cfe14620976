package io.escrowmq.protocol.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.protocol.http.ApiClient.Reply;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.HashMap;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Both versions of HTTP behind TLS, and clients without it. */
final class TlsTest {

  @TempDir private Path folder;

  private Map<String, String> options(X509Bundle bundle, String mode) throws Exception {
    Path certificate = folder.resolve("certificate.pem");
    Path key = folder.resolve("key.pem");
    Files.copy(bundle.toTempCertChainPem().toPath(), certificate);
    Files.copy(bundle.toTempPrivateKeyPem().toPath(), key);
    Map<String, String> options = new HashMap<>();
    options.put("tls-certificate", certificate.toString());
    options.put("tls-key", key.toString());
    if (!mode.isEmpty()) {
      options.put("tls", mode);
    }
    return options;
  }

  static X509Bundle certificate() throws Exception {
    return new CertificateBuilder()
        .algorithm(Algorithm.ecp256)
        .subject("CN=localhost")
        .addSanDnsName("localhost")
        .addSanIpAddress("127.0.0.1")
        .setIsCertificateAuthority(true)
        .buildSelfSigned();
  }

  static HttpClient trusting(X509Bundle bundle, HttpClient.Version version) throws Exception {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    store.setCertificateEntry("it", bundle.getCertificate());
    TrustManagerFactory trust =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return HttpClient.newBuilder().sslContext(context).version(version).build();
  }

  @ParameterizedTest
  @EnumSource(
      value = HttpClient.Version.class,
      names = {"HTTP_1_1", "HTTP_2"})
  void clientsChooseTheVersion(HttpClient.Version version) throws Exception {
    X509Bundle bundle = certificate();
    try (HttpFixture fixture = HttpFixture.with(options(bundle, ""));
        HttpClient trusting = trusting(bundle, version)) {
      ApiClient client = fixture.client().over(trusting);
      Reply sent = client.raw("messages?topic=t&tag=%C3%BC", new byte[300_000]);
      assertThat(sent.status()).as("%s", sent).isEqualTo(201);
      assertThat(sent.version()).isEqualTo(version);
      Reply received = client.post("groups/g/receive", "{\"topic\":\"t\"}");
      assertThat(received.json().path("messages").path(0).path("tag").asString()).isEqualTo("ü");
      assertThat(client.get("nowhere").status()).isEqualTo(404);
      Reply headers = client.call("HEAD", "checks/g", BodyPublishers.noBody());
      assertThat(headers.status()).isEqualTo(405);
      assertThat(headers.json().isMissingNode()).isTrue();
      assertThatThrownBy(() -> fixture.client().get("nowhere")).isInstanceOf(IOException.class);
    }
  }

  @Test
  void bothIsPossible() throws Exception {
    X509Bundle bundle = certificate();
    try (HttpFixture fixture = HttpFixture.with(options(bundle, "permissive"));
        HttpClient trusting = trusting(bundle, HttpClient.Version.HTTP_2)) {
      assertThat(fixture.client().get("nowhere").status()).isEqualTo(404);
      assertThat(fixture.client().over(trusting).get("nowhere").status()).isEqualTo(404);
    }
  }

  @Test
  void aNetworkReachesItWithEncryptionOnly() {
    HttpProtocolProvider provider = new HttpProtocolProvider();
    assertThat(provider.isProtected(Map.of())).isFalse();
    assertThat(provider.isProtected(Map.of("tls-certificate", "c", "tls-key", "k"))).isTrue();
    assertThat(provider.isProtected(Map.of("tls-certificate", "c", "tls", "permissive"))).isFalse();
    assertThatThrownBy(() -> HttpFixture.with(Map.of("tls", "enforced")))
        .hasMessageContaining("TLS for HTTP is only partially configured");
  }
}
