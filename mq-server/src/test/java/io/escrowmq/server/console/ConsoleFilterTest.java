package io.escrowmq.server.console;

import static org.assertj.core.api.Assertions.assertThat;

import jakarta.servlet.http.HttpServletResponse;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.springframework.mock.web.MockFilterChain;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;

final class ConsoleFilterTest {

  private final ConsoleFilter filter = new ConsoleFilter();
  private MockFilterChain chain = new MockFilterChain();

  private MockHttpServletResponse answer(String method, String path, String... accepted)
      throws Exception {
    MockHttpServletRequest request = new MockHttpServletRequest(method, path);
    for (String encoding : accepted) {
      request.addHeader("Accept-Encoding", encoding);
    }
    MockHttpServletResponse response = new MockHttpServletResponse();
    chain = new MockFilterChain();
    filter.doFilter(request, response, chain);
    return response;
  }

  @Test
  void theRootLeadsToTheConsole() throws Exception {
    assertThat(answer("GET", "/").getHeader("Location")).isEqualTo("/console/");
    assertThat(answer("GET", "/console").getHeader("Location")).isEqualTo("/console/");
  }

  @Test
  void thePageIsAskedForAgainAndWhatItNamesIsKept() throws Exception {
    MockHttpServletResponse page = answer("GET", "/console/");
    assertThat(page.getStatus()).isEqualTo(HttpServletResponse.SC_OK);
    assertThat(page.getHeader("Cache-Control")).isEqualTo("no-cache");
    assertThat(page.getContentAsString()).doesNotContain("@version@");
    int files = 0;
    for (Matcher file = Pattern.compile("\"(\\w+/[^\"]+)\"").matcher(page.getContentAsString());
        file.find();
        files++) {
      MockHttpServletResponse named = answer("GET", "/console/" + file.group(1));
      assertThat(named.getStatus()).as(file.group(1)).isEqualTo(HttpServletResponse.SC_OK);
      assertThat(named.getHeader("Cache-Control")).contains("immutable");
    }
    assertThat(files).isPositive();
  }

  @Test
  void headersKeepOthersOut() throws Exception {
    MockHttpServletResponse page = answer("GET", "/console/");
    assertThat(page.getHeader("Content-Security-Policy"))
        .startsWith("default-src 'self';")
        .contains("frame-ancestors 'none'")
        .doesNotContain("unsafe");
    assertThat(page.getHeader("X-Content-Type-Options")).isEqualTo("nosniff");
    assertThat(page.getHeader("Referrer-Policy")).isEqualTo("no-referrer");
  }

  @Test
  void onlyFilesOfThisConsoleCanBeAskedFor() throws Exception {
    for (String path :
        new String[] {
          "/console/main.js",
          "/console/000000000000/main.js",
          "/console/../application.properties",
          "/console/%2e%2e/application.properties"
        }) {
      assertThat(answer("GET", path).getStatus())
          .as(path)
          .isEqualTo(HttpServletResponse.SC_NOT_FOUND);
    }
    assertThat(answer("POST", "/console/").getStatus())
        .isEqualTo(HttpServletResponse.SC_METHOD_NOT_ALLOWED);
  }

  @Test
  void aBrowserGetsItCompressed() throws Exception {
    MockHttpServletResponse page = answer("GET", "/console/", "gzip, deflate, br");
    assertThat(page.getHeader("Content-Encoding")).isEqualTo("gzip");
    assertThat(page.getContentAsByteArray()).startsWith(0x1f, 0x8b);
    assertThat(answer("HEAD", "/console/").getContentAsByteArray()).isEmpty();
  }

  @Test
  void theApiIsNotOfTheConsoleAndItsAnswersAreNotKept() throws Exception {
    MockHttpServletResponse response = answer("GET", "/api/v1/topics");
    assertThat(chain.getRequest()).isNotNull();
    assertThat(response.getHeader("Cache-Control")).isEqualTo("no-store");
  }
}
