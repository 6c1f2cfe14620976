package io.escrowmq.server.process;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * A certificate authority and server certificates signed by it, created as PEM files with the JDK's
 * keytool (18 or newer). Not thread-safe.
 */
public final class TestCertificates {
  private static final String PASSWORD = "only-for-tests";

  private final Path folder;

  /** Creates a certificate authority. All files are written to the given directory. */
  public TestCertificates(Path folder)
      throws IOException, InterruptedException, GeneralSecurityException {
    this.folder = folder;
    // Python 3.13 and later refuse an authority without a key usage.
    makeKey("ca", "CN=test-authority", "-ext", "bc:c", "-ext", "ku:c=keyCertSign,cRLSign");
    write(authority(), "CERTIFICATE", keys().getCertificate("ca").getEncoded());
  }

  /** Returns the authority's certificate, which clients trust. */
  public Path authority() {
    return folder.resolve("ca.pem");
  }

  /** Returns the certificate file to configure on the server. */
  public Path certificate() {
    return folder.resolve("server.pem");
  }

  public Path key() {
    return folder.resolve("server.key");
  }

  /**
   * Creates a certificate for this machine and replaces the server's files: first the key, then the
   * certificate.
   *
   * @param name the common name, which must not be reused
   * @param validityOptions keytool options for a validity period that does not start today: {@code
   *     -startdate}, {@code -validity}
   */
  public X509Certificate install(String name, String... validityOptions)
      throws IOException, InterruptedException, GeneralSecurityException {
    return issue(name, "ip:127.0.0.1,dns:localhost", validityOptions);
  }

  /** Like {@link #install}, but the certificate is valid only for the given IP address. */
  public X509Certificate installForAddress(String name, String address)
      throws IOException, InterruptedException, GeneralSecurityException {
    return issue(name, "ip:" + address);
  }

  private X509Certificate issue(String name, String alternativeNames, String... validityOptions)
      throws IOException, InterruptedException, GeneralSecurityException {
    List<String> options = new ArrayList<>(List.of(validityOptions));
    options.addAll(List.of("-signer", "ca", "-ext", "san=" + alternativeNames));
    makeKey(name, "CN=" + name, options.toArray(new String[0]));
    KeyStore keys = keys();
    write(key(), "PRIVATE KEY", keys.getKey(name, PASSWORD.toCharArray()).getEncoded());
    write(certificate(), "CERTIFICATE", keys.getCertificate(name).getEncoded());
    return certificateIn(certificate());
  }

  /** Returns the first certificate in a PEM file. */
  public static X509Certificate certificateIn(Path file)
      throws IOException, GeneralSecurityException {
    try (InputStream in = Files.newInputStream(file)) {
      return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
    }
  }

  private KeyStore keys() throws GeneralSecurityException, IOException {
    return KeyStore.getInstance(keyStore().toFile(), PASSWORD.toCharArray());
  }

  private Path keyStore() {
    return folder.resolve("keys.jks");
  }

  /** Replaces the file by a move, so that a server reads either the old or the new content. */
  private void write(Path file, String label, byte[] content) throws IOException {
    String text = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content);
    Path written = folder.resolve("written.pem");
    Files.writeString(
        written,
        "-----BEGIN " + label + "-----\n" + text + "\n-----END " + label + "-----\n",
        US_ASCII);
    Files.move(written, file, StandardCopyOption.REPLACE_EXISTING);
  }

  private void makeKey(String alias, String subject, String... options)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
    command.addAll(List.of("-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC"));
    command.addAll(List.of("-genkeypair", "-keyalg", "EC", "-alias", alias, "-dname", subject));
    // A PKCS #12 store derives a key in 10,000 iterations at each access.
    command.addAll(List.of("-storetype", "JKS", "-keypass", PASSWORD));
    command.addAll(List.of(options));
    command.addAll(List.of("-keystore", keyStore().toString(), "-storepass", PASSWORD));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String printed = new String(process.getInputStream().readAllBytes(), US_ASCII);
    if (process.waitFor() != 0) {
      throw new AssertionError("keytool failed to create a key for " + subject + ": " + printed);
    }
  }
}
