package io.escrowmq.certificates;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BrokerTrustManagerTest {
  @Test
  void trustsOtherServersOfAnAuthorityThatIsNotInItsOwnChain(@TempDir Path directory)
      throws Exception {
    X509Bundle authority = authority();
    Path own =
        Files.writeString(directory.resolve("tls.crt"), issue(authority).getCertificatePEM());
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setCertificateEntry("ca", authority.getCertificate());
    BrokerTrustManager trust =
        new BrokerTrustManager(own, BrokerTrustManager.encodeAuthorities(store));

    assertThatCode(() -> check(trust, issue(authority))).doesNotThrowAnyException();
    assertThatThrownBy(() -> check(trust, issue(authority())))
        .isInstanceOf(CertificateException.class);
  }

  private static void check(BrokerTrustManager trust, X509Bundle server) throws Exception {
    trust.checkServerTrusted(
        new X509Certificate[] {server.getCertificate()}, "ECDHE_ECDSA", (Socket) null);
  }

  private static X509Bundle authority() throws Exception {
    return new CertificateBuilder()
        .subject("CN=authority")
        .setIsCertificateAuthority(true)
        .buildSelfSigned();
  }

  private static X509Bundle issue(X509Bundle authority) throws Exception {
    return new CertificateBuilder().subject("CN=server").buildIssuedBy(authority);
  }
}
