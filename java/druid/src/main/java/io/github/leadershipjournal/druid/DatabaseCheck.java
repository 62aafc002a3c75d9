package io.github.leadershipjournal.druid;

import com.google.inject.Injector;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.druid.metadata.MetadataStorageTablesConfig;
import org.apache.druid.metadata.SQLMetadataConnector;
import org.skife.jdbi.v2.DBI;
import org.skife.jdbi.v2.exceptions.StatementException;

/**
 * Fails if the metadata database does not answer this node, or takes no writes from it.
 *
 * <p>A query that hangs is abandoned, because its connection may stay silent
 * long after the database is back. The size of the pool limits such queries.
 */
final class DatabaseCheck implements LeadershipHealthCheck {
  private final Callable<?> query;
  private final long abandonMillis;
  private final ExecutorService threads =
      Executors.newCachedThreadPool(Daemons.named("journald-database"));

  DatabaseCheck(Callable<?> query, JournaldConfig config) {
    this.query = query;
    abandonMillis = Math.max(config.checkPeriod.getMillis(), config.checkTimeout.getMillis());
  }

  /**
   * Returns a query on a second connector of Druid's, which has the same settings
   * and its own pool. A slow database exhausts the pool of the leader alone, so a
   * wait for that pool would look like the leader's own fault. So the check does
   * not notice that Druid's pool is exhausted.
   */
  static Callable<?> query(Injector injector) {
    return query(
        injector.getInstance(injector.getInstance(SQLMetadataConnector.class).getClass()),
        injector.getInstance(MetadataStorageTablesConfig.class).getConfigTable());
  }

  /** Returns an update of no row, which a database that is read-only refuses. */
  static Callable<?> query(SQLMetadataConnector connector, String table) {
    DBI database = connector.getDBI();
    String update = "UPDATE " + table + " SET name = name WHERE 1 = 0";
    return () ->
        database.withHandle(handle -> {
          try {
            return handle.update(update);
          } catch (StatementException e) {
            if (connector.tableExists(handle, table)) {
              throw e;
            }
            return 0; // the database answers, and Druid has yet to create its tables
          }
        });
  }

  @Override
  public String getUnhealthyReason() throws InterruptedException {
    Future<?> answer = threads.submit(query);
    try {
      answer.get(abandonMillis, TimeUnit.MILLISECONDS);
      return null;
    } catch (TimeoutException e) {
      return "no answer after " + abandonMillis + " ms";
    } catch (ExecutionException e) {
      return rootCause(e).toString();
    } finally {
      answer.cancel(true);
    }
  }

  /** The outer exceptions may quote the database's URL, with a password in it. */
  private static Throwable rootCause(Throwable failure) {
    return failure.getCause() == null ? failure : rootCause(failure.getCause());
  }
}
