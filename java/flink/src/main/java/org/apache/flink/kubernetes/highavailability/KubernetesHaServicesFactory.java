package org.apache.flink.kubernetes.highavailability;

import io.github.leadershipjournal.flink.KubernetesElection;
import io.github.leadershipjournal.flink.Originals;
import java.lang.invoke.MethodHandles;
import java.util.concurrent.Executor;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.highavailability.ClientHighAvailabilityServices;
import org.apache.flink.runtime.highavailability.HighAvailabilityServices;
import org.apache.flink.runtime.highavailability.HighAvailabilityServicesFactory;

/**
 * What {@code high-availability.type: kubernetes} loads by this name. In lib/
 * it comes before the class in flink-dist. That one still creates the services;
 * only their election is guarded.
 */
public class KubernetesHaServicesFactory implements HighAvailabilityServicesFactory {
  @Override
  public HighAvailabilityServices createHAServices(Configuration configuration, Executor executor)
      throws Exception {
    return KubernetesElection.guard(
        original().createHAServices(configuration, executor), configuration);
  }

  @Override
  public ClientHighAvailabilityServices createClientHAServices(Configuration configuration)
      throws Exception {
    return original().createClientHAServices(configuration);
  }

  private static HighAvailabilityServicesFactory original() throws ReflectiveOperationException {
    return (HighAvailabilityServicesFactory)
        Originals.of(MethodHandles.lookup()).getConstructor().newInstance();
  }
}
