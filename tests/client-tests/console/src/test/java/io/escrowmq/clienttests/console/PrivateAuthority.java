package io.escrowmq.clienttests.console;

import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * A certificate authority that Java does not know, and its certificate for {@code localhost}.
 *
 * @param pem the file with the authority's certificate
 * @param identity the key and the certificate of {@code localhost}, with an empty password
 * @param tls presents that certificate, and trusts the authority
 */
record PrivateAuthority(Path pem, KeyStore identity, SSLContext tls) {

  private static final String NAME = "CN=Test authority";

  static PrivateAuthority create(Path pem) throws Exception {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(256);
    KeyPair issuer = generator.generateKeyPair();
    KeyPair host = generator.generateKeyPair();
    X509Certificate root = sign(NAME, issuer, issuer);
    String encoded = Base64.getMimeEncoder().encodeToString(root.getEncoded());
    Files.writeString(
        pem, "-----BEGIN CERTIFICATE-----\n" + encoded + "\n-----END CERTIFICATE-----\n");
    KeyStore identity = KeyStore.getInstance("PKCS12");
    identity.load(null, null);
    Certificate[] chain = {sign("CN=localhost", host, issuer)};
    identity.setKeyEntry("localhost", host.getPrivate(), new char[0], chain);
    identity.setCertificateEntry("authority", root);
    KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(identity, new char[0]);
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(identity);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    return new PrivateAuthority(pem, identity, tls);
  }

  private static X509Certificate sign(String subject, KeyPair keys, KeyPair issuer)
      throws Exception {
    boolean authority = subject.equals(NAME);
    Instant now = Instant.now();
    var certificate =
        new JcaX509v3CertificateBuilder(
                new X500Name(NAME),
                authority ? BigInteger.ONE : BigInteger.TWO,
                Date.from(now.minus(Duration.ofHours(1))),
                Date.from(now.plus(Duration.ofDays(1))),
                new X500Name(subject),
                keys.getPublic())
            .addExtension(Extension.basicConstraints, true, new BasicConstraints(authority))
            .addExtension(
                Extension.subjectAlternativeName,
                false,
                new GeneralNames(new GeneralName(GeneralName.dNSName, "localhost")))
            .build(new JcaContentSignerBuilder("SHA256withECDSA").build(issuer.getPrivate()));
    return new JcaX509CertificateConverter().getCertificate(certificate);
  }
}
