package io.escrowmq.server.tls;

import io.escrowmq.certificates.RenewedFiles;
import io.escrowmq.certificates.TlsIdentity;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.X509KeyManager;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.ssl.JksSslBundleProperties;
import org.springframework.boot.autoconfigure.ssl.PemSslBundleProperties;
import org.springframework.boot.autoconfigure.ssl.PropertiesSslBundle;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.web.server.Ssl;
import org.springframework.boot.web.server.WebServerSslBundle;
import org.springframework.util.ResourceUtils;

/**
 * The files with a web server's certificate and key: PEM files or a key store, configured directly
 * or as an SSL bundle.
 *
 * @param name the name of the bundle; empty if the settings name the files directly
 * @param files the files in the file system; class path resources are omitted because they never
 *     change
 */
public record WebServerCertificateFiles(
    String name, List<Path> files, Supplier<SslBundle> loading) {

  private static final String BUNDLES = "spring.ssl.bundle.";

  /**
   * Returns the files of each certificate that a web server presents: the default certificate and
   * those for specific host names (SNI).
   */
  static List<WebServerCertificateFiles> of(Ssl ssl, Binder binder) {
    List<String> names = new ArrayList<>();
    Stream.of(ssl.getBundle()).filter(WebServerCertificateFiles::isSet).forEach(names::add);
    ssl.getServerNameBundles().forEach(bundle -> names.add(bundle.bundle()));
    List<WebServerCertificateFiles> all = new ArrayList<>();
    names.stream().distinct().flatMap(name -> named(name, binder).stream()).forEach(all::add);
    if (!isSet(ssl.getBundle())) {
      all.add(
          new WebServerCertificateFiles(
              "",
              files(
                  ssl.getCertificate(),
                  ssl.getCertificatePrivateKey(),
                  ssl.getKeyStore(),
                  ssl.getTrustCertificate(),
                  ssl.getTrustStore()),
              () -> WebServerSslBundle.get(ssl)));
    }
    return all.stream().filter(bundle -> !bundle.files().isEmpty()).toList();
  }

  private static boolean isSet(@Nullable String text) {
    return text != null && !text.isBlank();
  }

  private static Optional<WebServerCertificateFiles> named(String name, Binder binder) {
    @Nullable PemSslBundleProperties pem =
        binder.bind(BUNDLES + "pem." + name, PemSslBundleProperties.class).orElse(null);
    if (pem != null) {
      return Optional.of(
          new WebServerCertificateFiles(
              name,
              files(
                  pem.getKeystore().getCertificate(),
                  pem.getKeystore().getPrivateKey(),
                  pem.getTruststore().getCertificate()),
              () -> PropertiesSslBundle.get(pem)));
    }
    @Nullable JksSslBundleProperties store =
        binder.bind(BUNDLES + "jks." + name, JksSslBundleProperties.class).orElse(null);
    return Optional.ofNullable(store)
        .map(jks ->
            new WebServerCertificateFiles(
                name,
                files(jks.getKeystore().getLocation(), jks.getTruststore().getLocation()),
                () -> PropertiesSslBundle.get(jks)));
  }

  private static List<Path> files(@Nullable String... locations) {
    return Stream.of(locations)
        .filter(WebServerCertificateFiles::isSet)
        .flatMap(location -> file(String.valueOf(location)).stream())
        .toList();
  }

  /** Returns the file of a location; empty for inline PEM text and for resources inside a jar. */
  private static Optional<Path> file(String location) {
    try {
      return location.contains("-----BEGIN")
          ? Optional.empty()
          : Optional.of(ResourceUtils.getFile(location).toPath());
    } catch (FileNotFoundException e) {
      return Optional.empty();
    }
  }

  /** Loads the files, and returns a holder that reloads them when they change. */
  RenewedFiles<SslBundle> open() throws IOException, GeneralSecurityException {
    return new RenewedFiles<>(
        files,
        _ -> {
          try {
            SslBundle bundle = loading.get();
            requirePairs(bundle);
            return bundle;
          } catch (IllegalStateException e) {
            throw new GeneralSecurityException(e.getMessage(), e);
          }
        });
  }

  /**
   * Checks that each key matches its certificate. Spring Boot accepts a mismatch, after which every
   * connection fails.
   */
  private static void requirePairs(SslBundle bundle) throws GeneralSecurityException {
    KeyStore keys = keys(bundle);
    for (KeyManager manager : bundle.getManagers().getKeyManagers()) {
      if (manager instanceof X509KeyManager known) {
        for (String alias : Collections.list(keys.aliases())) {
          @Nullable PrivateKey key = known.getPrivateKey(alias);
          if (key != null && keys.getCertificate(alias) != null) {
            TlsIdentity.requirePair(key, keys.getCertificate(alias).getPublicKey());
          }
        }
      }
    }
  }

  private static KeyStore keys(SslBundle bundle) throws GeneralSecurityException {
    @Nullable KeyStore keys = bundle.getStores().getKeyStore();
    if (keys == null) {
      throw new GeneralSecurityException("there is no certificate");
    }
    return keys;
  }

  public static X509Certificate certificateOf(SslBundle bundle) {
    try {
      KeyStore keys = keys(bundle);
      @Nullable String named = bundle.getKey().getAlias();
      for (String alias : named == null ? Collections.list(keys.aliases()) : List.of(named)) {
        if (keys.isKeyEntry(alias) && keys.getCertificate(alias) instanceof X509Certificate own) {
          return own;
        }
      }
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("the key store in use cannot be read", e);
    }
    throw new IllegalStateException("the key store in use has no certificate");
  }
}
