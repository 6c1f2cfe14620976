import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Base64;

/** Sends five messages, inspects them without acknowledging, and deletes its group and topic. */
public class SmokeTest {
  static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  static String api;

  static String call(String method, String path, String json, int status) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(api + path))
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')))
            .build();
    HttpResponse<String> response = HTTP.send(request, HttpResponse.BodyHandlers.ofString());
    if (response.statusCode() != status) {
      throw new IllegalStateException(method + " " + path + ": " + response.statusCode() + " " + response.body());
    }
    return response.body();
  }

  public static void main(String[] arguments) throws Exception {
    api = arguments[0] + "/api/v1/";
    String name = arguments[1];
    call("POST", "topics", "{'name':'" + name + "','queues':1}", 201);
    for (int i = 0; i < 5; i++) {
      call("POST", "messages", "{'topic':'" + name + "','body':'probe-" + i + "'}", 201);
    }
    String received = call("POST", "groups/" + name + "/receive", "{'topic':'" + name + "','max':5,'waitMs':10000}", 200);
    for (int i = 0; i < 5; i++) {
      if (!received.contains(Base64.getEncoder().encodeToString(("probe-" + i).getBytes()))) {
        throw new IllegalStateException("probe " + i + " is missing in " + received);
      }
    }
    // The site's HTTP wrapper adds these to every DELETE.
    String extras = "?force=true&_=" + System.currentTimeMillis();
    call("DELETE", "groups/" + name + extras, "{'reason':'smoke test'}", 204);
    call("GET", "groups/" + name, "", 404);
    call("DELETE", "topics/" + name + extras, "{'reason':'smoke test'}", 204);
  }
}
