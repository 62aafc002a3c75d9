package org.apache.druid.msq.guice;

/** Takes the place of a module of the query engine; see pom.xml. */
public class MSQDurableStorageModule implements org.apache.druid.initialization.DruidModule {
  @Override
  public void configure(com.google.inject.Binder binder) {}
}
