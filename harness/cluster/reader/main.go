// Decodes a list of Peripherals from the standard input into the types of liken's Go operator, as
// its media-operator does. One member of another type fails the whole list.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"os"
)

type peripheral struct {
	Metadata struct{ Name string }
	Status   struct {
		Name       string
		Bond       struct{ Held, Connected bool }
		Battery    *struct{ Percentage int }
		Conditions []struct{ Type, Status, Reason string }
	}
}

func main() {
	var list struct{ Items []peripheral }
	if err := json.NewDecoder(os.Stdin).Decode(&list); err != nil {
		log.Fatal(err)
	}
	for _, item := range list.Items {
		battery := "-"
		if item.Status.Battery != nil {
			battery = fmt.Sprint(item.Status.Battery.Percentage)
		}
		for _, condition := range item.Status.Conditions {
			if condition.Type == "Connected" {
				fmt.Println(item.Metadata.Name, condition.Status, condition.Reason, battery)
			}
		}
	}
}
