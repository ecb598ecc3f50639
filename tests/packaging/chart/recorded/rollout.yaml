StatefulSet/corral > spec: { updateStrategy > rollingUpdate > partition: 0, template > spec > terminationGracePeriodSeconds: 6000000 }
