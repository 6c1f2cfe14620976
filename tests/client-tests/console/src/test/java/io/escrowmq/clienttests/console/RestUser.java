package io.escrowmq.clienttests.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A client of the REST API with one set of credentials, and with its own cookies. */
final class RestUser {

  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  private final String server;
  private final Map<String, String> headers = new HashMap<>();
  private final CookieManager cookies = new CookieManager();

  /** Creates a client without credentials. */
  RestUser(String server) {
    this.server = server;
  }

  static RestUser basic(String server, String name, String secret) {
    RestUser user = new RestUser(server);
    byte[] pair = (name + ":" + secret).getBytes(UTF_8);
    user.headers.put("Authorization", "Basic " + Base64.getEncoder().encodeToString(pair));
    return user;
  }

  static RestUser bearer(String server, String token) {
    RestUser user = new RestUser(server);
    user.headers.put("Authorization", "Bearer " + token);
    return user;
  }

  static RestUser session(String server, String name, String secret) throws Exception {
    RestUser user = new RestUser(server);
    String login = "{'user':'" + name + "','secret':'" + secret + "'}";
    user.headers.put("X-CSRF-Token", field(user.send(200, "POST", "/session", login), "csrf"));
    return user;
  }

  /** Returns the body of a response, which must have this status. */
  String get(int status, String path) throws IOException, InterruptedException {
    return send(status, "GET", path, "");
  }

  /** Like {@link #get}, with JSON in which apostrophes stand for quotation marks. */
  String send(int status, String method, String path, String json)
      throws IOException, InterruptedException {
    URI uri = URI.create(server + (path.startsWith("/actuator") ? "" : "/api/v1") + path);
    HttpRequest.Builder request =
        HttpRequest.newBuilder(uri)
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')));
    headers.forEach(request::header);
    cookies
        .getCookieStore()
        .getCookies()
        .forEach(cookie -> request.header("Cookie", cookie.getName() + "=" + cookie.getValue()));
    HttpResponse<String> response =
        HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
    cookies.put(uri, response.headers().map());
    assertThat(response.statusCode())
        .as("%s %s: %s", method, path, response.body())
        .isEqualTo(status);
    return response.body();
  }

  /** Returns the first text member of this name. */
  static String field(String json, String name) {
    Matcher member = Pattern.compile("\"" + name + "\" ?: ?\"([^\"]*)\"").matcher(json);
    assertThat(member.find()).as("%s in %s", name, json).isTrue();
    return member.group(1);
  }

  /** Submits the provider's form at this address, and returns the address that it redirects to. */
  static URI signIn(HttpClient browser, String url) throws IOException, InterruptedException {
    HttpRequest form =
        HttpRequest.newBuilder(URI.create(url))
            .header("Content-Type", "application/x-www-form-urlencoded")
            .POST(HttpRequest.BodyPublishers.ofString("username=someone"))
            .build();
    HttpResponse<String> response = browser.send(form, HttpResponse.BodyHandlers.ofString());
    return URI.create(response.headers().firstValue("Location").orElseThrow());
  }
}
