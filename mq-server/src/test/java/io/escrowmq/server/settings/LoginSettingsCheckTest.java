package io.escrowmq.server.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.node.NodeStartException;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

/** The check only reads settings: it opens no connection and resolves no host name. */
final class LoginSettingsCheckTest {

  private static final Map<String, String> VALID =
      Map.of(
          "enabled", "true",
          "ldap.url", "ldaps://ldap.invalid",
          "ldap.user-base", "dc=bank",
          "ldap.roles.settle", "cn=settlers,dc=bank",
          "ldap.same-names-as-oidc", "true",
          "oidc.issuer", "https://login.invalid/realms/staff",
          "oidc.client-id", "mq",
          "oidc.name-claim", "sub",
          "oidc.roles.admin", "admins; /it/mq");

  private static AccessSettings check(Map<String, String> changes) {
    Map<String, Object> values = new HashMap<>();
    VALID.forEach((key, value) -> values.put("escrowmq.security." + key, value));
    changes.forEach((key, value) -> values.put("escrowmq.security." + key, value));
    StandardEnvironment environment = new StandardEnvironment();
    environment.getPropertySources().addFirst(new MapPropertySource("test", values));
    ConfigurationPropertySources.attach(environment);
    AccessSettings security = SettingsBinder.bind(environment).security();
    LoginSettingsCheck.check(security, true);
    return security;
  }

  @Test
  void secretsAreTakenAsWrittenAndNeverPrinted() {
    AccessSettings security =
        check(
            Map.of(
                "ldap.bind-dn", "reader@bank",
                "ldap.bind-password", "'p${x'",
                "oidc.client-secret", "\"c\""));
    assertThat(security.ldap().readBindPassword()).isEqualTo("'p${x'");
    assertThat(security.oidc().readClientSecret()).isEqualTo("\"c\"");
    assertThat(security.toString()).doesNotContain("p${x", "\"c\"");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          enabled                 | false                          | without security
          ldap.url                | ''                             | would have no effect
          ldap.url                | ldap://ldap.invalid            | without TLS
          ldap.url                | ldaps://ldap.invalid/dc=bank   | belongs in user-base
          ldap.url                | ldaps://a.invalid,ldap://localhost | mixes
          ldap.start-tls          | true                           | already uses TLS
          ldap.tls-authority      | pom.xml                        | BEGIN CERTIFICATE
          ldap.bind-dn            | cn=reader                      | a bind is anonymous
          ldap.user-base          | ''                             | it is missing
          ldap.user-filter        | (uid=%s)                       | (uid={0})
          ldap.user-filter        | (&(uid={0})                    | balanced
          ldap.group-filter       | (member={0})                   | group-base
          ldap.roles.settle       | settlers                       | not a distinguished name
          ldap.roles.settle       | ''                             | no group has a role
          ldap.same-names-as-oidc | false                          | two names
          ldap.timeout            | 0s                             | 1ms to 1m
          oidc.issuer             | ''                             | would have no effect
          oidc.issuer             | http://login.invalid           | without TLS
          oidc.issuer             | https://a.invalid/.well-known/x | value of 'issuer'
          oidc.client-id          | ''                             | Register EscrowMQ
          oidc.client-secret-file | no-such-file                   | no-such-file
          oidc.scopes             | profile                        | lacks 'openid'
          oidc.roles.admin        | a,b                            | semicolons
          oidc.name-claim         | ''                             | four-eyes
          """)
  void refusesWithCauseAndRemedy(String setting, String value, String text) {
    assertThatThrownBy(() -> check(Map.of(setting, value)))
        .isInstanceOfSatisfying(
            NodeStartException.class,
            e -> assertThat(e.where() + e.why() + e.remedy()).contains(text));
  }
}
