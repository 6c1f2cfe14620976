package io.escrowmq.certificates;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.certificates.RenewedFiles.Outcome;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.CertificateBuilder.Algorithm;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.interfaces.ECPrivateKey;
import java.util.Base64;
import java.util.List;
import java.util.function.UnaryOperator;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Files that change while they are in use, in the ways in which operators and programs do it. */
final class RenewedFilesTest {

  @TempDir private Path folder;
  private Path certificate;
  private Path key;
  private X509Bundle first;

  @BeforeEach
  void install() throws Exception {
    certificate = folder.resolve("tls.crt");
    key = folder.resolve("tls.key");
    first = made("first", Algorithm.ecp256);
    install(folder, first);
  }

  private static X509Bundle made(String name, Algorithm algorithm) throws Exception {
    return new CertificateBuilder()
        .algorithm(algorithm)
        .subject("CN=" + name)
        .setIsCertificateAuthority(true)
        .buildSelfSigned();
  }

  private static void install(Path where, X509Bundle bundle) throws IOException {
    Files.writeString(where.resolve("tls.crt"), bundle.getCertificatePathPEM());
    Files.writeString(where.resolve("tls.key"), bundle.getPrivateKeyPEM());
  }

  private RenewedFiles<String> open() throws IOException, GeneralSecurityException {
    return new RenewedFiles<>(
        List.of(certificate, key),
        contents ->
            TlsIdentity.of(contents.get(0), contents.get(1))
                .chain()
                .getFirst()
                .getSubjectX500Principal()
                .getName());
  }

  @Test
  void newContentCountsWhenItIsWhole() throws Exception {
    RenewedFiles<String> files = open();
    assertThat(files.refresh()).isEqualTo(Outcome.SAME);
    X509Bundle second = made("second", Algorithm.rsa2048);

    Files.writeString(certificate, second.getCertificatePathPEM());
    assertThat(files.refresh()).as("the key is still the old one").isEqualTo(Outcome.REFUSED);
    assertThat(files.refresh()).as("told once").isEqualTo(Outcome.SAME);
    assertThat(files.problem()).isPresent();
    assertThat(files.current()).isEqualTo("CN=first");

    String whole = second.getPrivateKeyPEM();
    Files.writeString(key, whole.substring(0, whole.length() / 2));
    assertThat(files.refresh()).as("half a key").isEqualTo(Outcome.REFUSED);
    Files.delete(key);
    assertThat(files.refresh()).isEqualTo(Outcome.REFUSED);
    assertThat(files.problem()).hasValue(key + " does not exist");

    Files.writeString(key, whole);
    assertThat(files.refresh()).isEqualTo(Outcome.RENEWED);
    assertThat(files.current()).isEqualTo("CN=second");
    assertThat(files.problem()).isEmpty();
  }

  @Test
  void theWrongKeyOfTheSameKindIsRefused() throws Exception {
    RenewedFiles<String> files = open();
    Files.writeString(key, made("other", Algorithm.ecp256).getPrivateKeyPEM());
    assertThat(files.refresh()).isEqualTo(Outcome.REFUSED);
    assertThat(files.problem()).hasValue("the key does not belong to the certificate");
    install(folder, first);
    assertThat(files.refresh()).isEqualTo(Outcome.SAME);
    assertThat(files.problem()).as("the former files are there again").isEmpty();
  }

  /** As Kubernetes mounts a secret: the files are links through one that is replaced. */
  @Test
  void linksAreFollowedEachTime() throws Exception {
    for (String name : List.of("one", "two")) {
      install(Files.createDirectory(folder.resolve(name)), made(name, Algorithm.ecp256));
    }
    Path data = Files.createSymbolicLink(folder.resolve("data"), Path.of("one"));
    Path mounted = Files.createDirectory(folder.resolve("mounted"));
    certificate = Files.createSymbolicLink(mounted.resolve("c"), data.resolve("tls.crt"));
    key = Files.createSymbolicLink(mounted.resolve("k"), data.resolve("tls.key"));
    RenewedFiles<String> files = open();
    assertThat(files.current()).isEqualTo("CN=one");

    Path next = Files.createSymbolicLink(folder.resolve("next"), Path.of("two"));
    Files.move(next, data, StandardCopyOption.ATOMIC_MOVE);
    assertThat(files.refresh()).isEqualTo(Outcome.RENEWED);
    assertThat(files.current()).isEqualTo("CN=two");
  }

  @Test
  void oneFileMayHaveBothAndTextBetween() throws Exception {
    String both =
        "Subject: first\n" + first.getPrivateKeyPEM() + "\n# text\n" + first.getCertificatePEM();
    byte[] content = both.getBytes(StandardCharsets.UTF_8);
    assertThat(TlsIdentity.of(content, content).chain()).containsExactly(first.getCertificate());
  }

  @ParameterizedTest
  @CsvSource({
    "rsa2048, PRIVATE KEY",
    "rsa2048, RSA PRIVATE KEY",
    "ecp256, PRIVATE KEY",
    "ecp256, EC PRIVATE KEY",
    "ed25519, PRIVATE KEY"
  })
  void aKeyIsReadInEachFormat(Algorithm algorithm, String label) throws Exception {
    X509Bundle bundle = made("a", algorithm);
    byte[] der = bundle.getKeyPair().getPrivate().getEncoded();
    if (label.startsWith("RSA")) {
      der = PrivateKeyInfo.getInstance(der).parsePrivateKey().toASN1Primitive().getEncoded();
    } else if (label.startsWith("EC")) {
      BigInteger secret = ((ECPrivateKey) bundle.getKeyPair().getPrivate()).getS();
      der =
          new org.bouncycastle.asn1.sec.ECPrivateKey(256, secret, X9ObjectIdentifiers.prime256v1)
              .getEncoded();
    }
    String pem =
        "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
            .formatted(label, Base64.getMimeEncoder().encodeToString(der));

    assertThat(TlsIdentity.of(utf8(bundle.getCertificatePEM()), utf8(pem)).chain())
        .containsExactly(bundle.getCertificate());
    assertThatThrownBy(
            () -> TlsIdentity.of(utf8(made("b", algorithm).getCertificatePEM()), utf8(pem)))
        .hasMessageContaining("does not belong");
  }

  @Test
  void theWayAnEditorSavesAChainLosesNoBlock() throws Exception {
    X509Bundle second = made("second", Algorithm.ecp256);
    String chain = first.getCertificatePEM() + second.getCertificatePEM();
    for (UnaryOperator<String> saved :
        List.<UnaryOperator<String>>of(
            it -> "\uFEFF" + it,
            it -> it.indent(2),
            it -> it.replaceAll("\\R", " "),
            it -> it.replaceAll("-----\\R-----", "----------"),
            it -> it.replaceAll("\\R-----BEGIN", "\n\uFEFF-----BEGIN"),
            it -> it.replace(" CERTIFICATE", " X509 CERTIFICATE"))) {
      assertThat(
              TlsIdentity.of(utf8(saved.apply(chain)), utf8(saved.apply(first.getPrivateKeyPEM())))
                  .chain())
          .as(saved.apply(chain))
          .containsExactly(first.getCertificate(), second.getCertificate());
    }
  }

  @Test
  void aTruncatedKeyIsRefused() {
    String pem = first.getPrivateKeyPEM();
    for (int length = 0; length < pem.indexOf("-----END"); length++) {
      byte[] start = utf8(pem.substring(0, length));
      assertThatThrownBy(() -> TlsIdentity.of(utf8(first.getCertificatePEM()), start))
          .isInstanceOf(GeneralSecurityException.class);
    }
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @Test
  void anAuthorityVouchesForWhatItSigned() throws Exception {
    X509Bundle signed = new CertificateBuilder().subject("CN=a").buildIssuedBy(first);
    TlsIdentity identity =
        new TlsIdentity(signed.getKeyPair().getPrivate(), List.of(signed.getCertificatePath()));
    identity.requireSignedBy(List.of(first.getCertificate()));
    X509Bundle stranger = made("first", Algorithm.ecp256);
    assertThatThrownBy(() -> identity.requireSignedBy(List.of(stranger.getCertificate())))
        .isInstanceOf(GeneralSecurityException.class);
  }
}
