plugins { java }

repositories {
    mavenLocal { content { includeModuleByRegex(".*", "ottla") } }
    mavenCentral()
}

dependencies {
    implementation("org.apache.kafka:kafka-clients:4.4.0")
    testImplementation("dev.ottla:ottla:0.1.0")
    testImplementation("org.junit.jupiter:junit-jupiter:5.13.4")
    testRuntimeOnly("org.junit.platform:junit-platform-launcher")
}

tasks.test { useJUnitPlatform() }
