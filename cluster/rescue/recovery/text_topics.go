package recovery

// howToPassDisks follows every request for the brokers' disks.
const howToPassDisks = "Pass each broker's log directories as paths, or as ssh://HOST/PATH, or as a new " +
	"backup of the stopped broker."
