import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** Works while journald elects it: java Candidate.java GROUP COMPONENT NAME */
public final class Candidate {
  private final String[] servers = System.getenv().getOrDefault("JOURNALD_SERVER", "http://127.0.0.1:8086").split(",");
  private final String tokenFile = System.getenv("JOURNALD_TOKEN_FILE"), incarnation = UUID.randomUUID().toString(), path, name;
  private final HttpClient http;
  private final long origin = System.nanoTime();
  private volatile long epoch, workingFor, deadline, killAt; // workingFor is the epoch of the running step
  private volatile boolean stopped, done;
  private volatile int server;

  /** May take any time, but should return soon when leads() turns false. */
  private void step() throws Exception {
    System.out.println(String.format(Locale.ROOT, "%.3f %s works in epoch %d", System.currentTimeMillis() / 1e3, name, workingFor));
    // Your work goes here.
  }

  private Candidate(String group, String component, String name) throws Exception {
    this.path = "/v1/groups/" + group + "/components/" + component + "/";
    this.name = name;
    this.http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).sslContext(tls(System.getenv("JOURNALD_CA_FILE"))).build();
  }

  private static SSLContext tls(String caFile) throws Exception {
    if (caFile == null) return SSLContext.getDefault();
    var store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    try (var pem = Files.newInputStream(Path.of(caFile))) {
      for (var ca : CertificateFactory.getInstance("X.509").generateCertificates(pem)) store.setCertificateEntry("ca" + store.size(), ca);
    }
    var trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    var context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return context;
  }

  private long now() { return (System.nanoTime() - origin) / 1_000_000; }

  private static void pause(long ms) { LockSupport.parkNanos(ms * 1_000_000); }

  private boolean leads() { return now() < deadline && !stopped; }

  /** Returns the top-level members as JSON texts. Your JSON library can replace this. */
  private static Map<String, String> parse(String json) {
    var members = new HashMap<String, String>();
    var token = Pattern.compile("\"(\\w+)\"\\s*:\\s*(\"(?:[^\"\\\\]++|\\\\.)*+\"|\\w+)|[{}]").matcher(json);
    for (int depth = 0; token.find(); ) {
      if (token.group(1) == null) depth += token.group().equals("{") ? 1 : -1;
      else if (depth == 1) members.put(token.group(1), token.group(2));
    }
    return members;
  }

  /** Returns no members after a failure. */
  private Map<String, String> post(String route, String fields) {
    String url = servers[server] + path + route;
    String body = "{\"candidate\":\"" + name + "\",\"incarnation\":\"" + incarnation + "\"," + fields + "}";
    try {
      var request = HttpRequest.newBuilder(URI.create(url)).timeout(Duration.ofMillis(2500));
      request.header("Content-Type", "application/json").POST(HttpRequest.BodyPublishers.ofString(body));
      if (tokenFile != null) request.header("Authorization", "Bearer " + Files.readString(Path.of(tokenFile)).strip());
      var response = http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString()).get(2500, TimeUnit.MILLISECONDS);
      if (response.statusCode() != 200) throw new IOException(response.body().strip());
      return parse(response.body());
    } catch (IOException | ExecutionException | InterruptedException | TimeoutException | IllegalArgumentException error) {
      System.err.println(url + " " + error);
      server = (server + 1) % servers.length;
      return Map.of();
    }
  }

  private void campaign() {
    for (String cursor = "\"\"", logged = ""; !done; ) {
      long sent, claimed;
      synchronized (this) {
        sent = now();
        claimed = sent < deadline ? epoch : workingFor; // 0 lets a standby start
      }
      var answer = post("campaign",
          "\"address\":\"http://" + name + ":8080\",\"waitMs\":1000,\"cursor\":" + cursor + ",\"epoch\":" + claimed);
      if (answer.containsKey("cursor")) {
        cursor = answer.get("cursor");
        long validFor = Long.parseLong(answer.get("validForMs"));
        synchronized (this) {
          epoch = Long.parseLong(answer.get("epoch"));
          deadline = sent + validFor;
          if (epoch != 0) killAt = sent + (long) (1.4 * validFor); // the lease ends at 1.5
        }
        String note = (answer.getOrDefault("reason", "") + " " + answer.getOrDefault("warning", "")).strip();
        if (!note.isEmpty() && !note.equals(logged)) System.err.println(note);
        logged = note;
      }
      pause(Long.parseLong(answer.getOrDefault("askAgainInMs", "200")));
    }
  }

  private void watchdog() {
    for (; !done; pause(50)) {
      if (workingFor != 0 && now() > killAt) {
        System.err.println("exiting, since the step would outlast the lease");
        Runtime.getRuntime().halt(1);
      }
    }
  }

  /** Repeats the step while this process leads, until it is stopped. */
  private void lead() throws Exception {
    new Thread(this::campaign).start();
    new Thread(this::watchdog).start();
    try {
      for (; !stopped; pause(100)) {
        synchronized (this) { workingFor = leads() ? epoch : 0; }
        if (workingFor != 0) step();
        workingFor = 0;
      }
    } finally {
      done = true;
      String reason = workingFor != 0 ? "failed" : "shutdown";
      for (int i = 0; i < servers.length; i++) if (!post("resign", "\"reason\":\"" + reason + "\"").isEmpty()) break;
    }
  }

  public static void main(String[] args) throws Exception {
    if (args.length != 3) throw new IllegalArgumentException("usage: java Candidate.java GROUP COMPONENT NAME");
    var candidate = new Candidate(args[0], args[1], args[2]);
    var resigned = new CompletableFuture<Void>();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      candidate.stopped = true;
      resigned.completeOnTimeout(null, 30, TimeUnit.SECONDS).join(); // a step that calls System.exit never returns
    }));
    try {
      candidate.lead();
    } finally {
      resigned.complete(null);
    }
  }
}
