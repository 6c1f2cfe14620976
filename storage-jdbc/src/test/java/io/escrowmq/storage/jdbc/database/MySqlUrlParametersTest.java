package io.escrowmq.storage.jdbc.database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** URLs that were written for MySQL Connector/J. */
final class MySqlUrlParametersTest {

  @ParameterizedTest
  @ValueSource(strings = {"&", "&amp;"})
  void theUrlOfATypicalApplicationIsAccepted(String separator) {
    String query =
        "useUnicode=true&characterEncoding=UTF-8&zeroDateTimeBehavior=convertToNull&useSSL=false"
            + "&serverTimezone=GMT%2B8&allowPublicKeyRetrieval=true&autoReconnect=true"
            + "&rewriteBatchedStatements=true&connectTimeout=1000";
    assertThat(parameters(query.replace("&", separator)))
        .isEqualTo(
            Map.of(
                "sslMode", "disable", "allowPublicKeyRetrieval", "true", "connectTimeout", "1000"));
  }

  @ParameterizedTest
  @CsvSource({
    "'', preferred",
    "sslMode=PREFERRED, preferred",
    "sslMode=DISABLED, disable",
    "sslmode=Required, trust",
    "sslMode=VERIFY_CA, verify-ca",
    "sslMode=VERIFY_IDENTITY&useSSL=false, verify-full",
    "sslMode=verify-full, verify-full",
    "useSSL=false, disable",
    "requireSSL=true, trust",
    "verifyServerCertificate=false, preferred",
    "verifyServerCertificate=true, verify-ca",
    "useSSL=true, verify-full",
    "useSSL=true&verifyServerCertificate=true, verify-full",
    "useSSL=true&verifyServerCertificate=false, trust",
    "useSsl=true&trustServerCertificate=true, trust",
    "useSsl=true&disableSslHostnameVerification=true, verify-ca"
  })
  void tlsIsAtLeastAsStrictAsTheUrlAsks(String query, String mode) {
    assertThat(parameters(query)).isEqualTo(Map.of("sslMode", mode));
  }

  @Test
  void keyStoresGetTheNamesOfTheDriver() {
    assertThat(
            parameters(
                "sslMode=VERIFY_CA&trustCertificateKeyStoreUrl=file:/ca.p12&tlsVersions=TLSv1.3"
                    + "&clientCertificateKeyStoreUrl=file:/me.p12"))
        .containsEntry("trustStore", "file:/ca.p12")
        .containsEntry("keyStore", "file:/me.p12")
        .containsEntry("enabledSslProtocolSuites", "TLSv1.3");
  }

  @ParameterizedTest
  @CsvSource({
    "password=s3cret&queryInterceptors=x, queryInterceptors is not supported",
    "characterEncoding=gbk, characterEncoding can only be utf8",
    "useAffectedRows=true, useAffectedRows can only be false",
    "allowLoadLocalInfile=true, allowLoadLocalInfile can only be false",
    "trustCertificateKeyStoreUrl=file:/ca.p12, sslMode must be VERIFY_CA",
    "password=a&s3cret=1, name is not shown",
    "password=a&s3cret, name is not shown"
  })
  void aParameterWithoutEffectIsReported(String query, String reason) {
    assertThat(variants(query).problems())
        .singleElement()
        .asString()
        .contains(reason)
        .doesNotContain("s3cret");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "useSSL=false",
        "useSSL=true",
        "useSSL=true&verifyServerCertificate=false",
        "sslMode=trust&useSsl=true",
        "useSsl&trustServerCertificate",
        "sslMode=REQUIRED&serverSslCert=/ca.pem",
        "user=a%26b&password=100%25",
        "characterEncoding=gbk&maxReconnects=3&connectTimeout=7",
        "rewriteBatchedStatements=true&nullCatalogMeansCurrent=true",
        "sslMode=VERIFY_CA&clientCertificateKeyStoreUrl=file:/me.p12"
      })
  void forMariaDbTheDriverIsConfiguredAsByAMariaDbUrl(String query) throws SQLException {
    assertThat(driverOptions(variants(query).forMariaDb()))
        .isEqualTo(driverOptions(JdbcUrl.of("jdbc:mariadb://localhost/mq?" + query).parameters()));
  }

  @ParameterizedTest
  @CsvSource({
    "requireSSL=true, trust",
    "verifyServerCertificate=true, verify-ca",
    "user=a&amp;useSSL=true, verify-full"
  })
  void protectionThatTheDriverWouldIgnoreAlsoAppliesToMariaDb(String query, String mode) {
    assertThat(variants(query).forMariaDb()).containsEntry("sslMode", mode);
  }

  @ParameterizedTest
  @CsvSource({
    "usessl2=true, usessl2 is not supported",
    "password=s3cret&socksProxyHost=x, socksProxyHost is not supported",
    "useSSL=maybe, useSSL must be true or false",
    "sslMode=s3cret, sslMode must be DISABLED"
  })
  void aSecurityParameterThatCannotBeHonoredIsRefused(String query, String reason) {
    assertThatThrownBy(() -> parameters(query))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(reason)
        .hasMessageNotContaining("s3cret");
  }

  @Test
  void everyEscapedPasswordArrivesUnchanged() {
    Random random = new Random(1);
    int[] alphabet = "aZ09%+&=?$\\ /;#@\u00E9\u5BC6\uD83D\uDD11".codePoints().toArray();
    for (int round = 0; round < 200; round++) {
      int[] letters =
          random.ints(random.nextInt(12), 0, alphabet.length).map(i -> alphabet[i]).toArray();
      String password = new String(letters, 0, letters.length);
      String escaped = URLEncoder.encode(password, StandardCharsets.UTF_8).replace("+", "%20");
      assertThat(parameters("password=" + escaped)).containsEntry("password", password);
    }
    assertThat(parameters("password=a+b%zz%")).containsEntry("password", "a+b%zz%");
  }

  private static List<String> driverOptions(Map<String, String> parameters) throws SQLException {
    String url = "jdbc:mariadb://localhost/mq";
    Properties properties = new Properties();
    properties.putAll(parameters);
    return Stream.of(
            DriverManager.getDriver(url)
                .getPropertyInfo(url, DriverConnections.withDefaultMode(url, properties)))
        .filter(option ->
            !option.name.equals("nonMappedOptions")
                && !option.name.equals("initialUrl")
                && !option.name.equals("codecs"))
        .map(option -> option.name + "=" + option.value)
        .toList();
  }

  private static MySqlUrlVariants variants(String query) {
    return JdbcUrl.of("jdbc:mysql://localhost:3306/mq?" + query).mySql().orElseThrow();
  }

  private static Map<String, String> parameters(String query) {
    return JdbcUrl.of("jdbc:mysql://localhost:3306/mq?" + query).parameters();
  }
}
